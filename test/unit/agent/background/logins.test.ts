import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Logins } from '../../../../src/agent/background/logins.js';
import { dir } from '../../../support/agent/directory.js';

const MINUTE_MS = 60_000;
const TYPES: Readonly<Record<string, string>> = { k8s: 'kubernetes', people: 'userpass' };

/** Follows a log that has an old refusal already. */
function following() {
  const log = join(dir(), 'audit.log');
  const logIn = (path: string, error?: string, namespace = '') => {
    const mount = path.split('/')[0] ?? '';
    const request = { path: `auth/${path}`, mount_point: `${namespace}auth/${mount}/`, mount_type: TYPES[mount] };
    const response = { type: 'response', request, error, response: error ? {} : { auth: { accessor: 'hmac' } } };
    appendFileSync(log, `${JSON.stringify({ type: 'request', request })}\n${JSON.stringify(response)}\n`);
  };
  logIn('k8s/login', 'old');
  const logins = new Logins(log);
  return { logIn, report: (now = 0) => logins.read(now).then(() => logins.report(now)) };
}

test('a method that refuses five logins in a row is reported, until it accepts one', async () => {
  const { logIn, report } = following();
  for (let count = 0; count < 4; count += 1) logIn('k8s/login', 'permission denied');
  expect(await report()).toEqual([{ mount: 'auth/k8s/', type: 'kubernetes', accepted: 0, refused: 4 }]);
  logIn('k8s/login', 'permission denied');
  expect(await report(9_000)).toMatchObject([{ refusing: { count: 5, for_ms: 9_000, error: 'permission denied' } }]);
  logIn('k8s/login');
  expect(await report()).toEqual([{ mount: 'auth/k8s/', type: 'kubernetes', accepted: 1, refused: 5 }]);
});

test('it is forgotten when nobody has tried for a quarter of an hour', async () => {
  const { logIn, report } = following();
  for (let count = 0; count < 5; count += 1) logIn('k8s/login', 'permission denied', 'team/');
  expect(await report()).toMatchObject([{ mount: 'team/auth/k8s/', refusing: {} }]);
  expect((await report(16 * MINUTE_MS))[0]?.refusing).toBeUndefined();
});

test('one person who mistypes a password is no problem, and three who are refused are', async () => {
  const { logIn, report } = following();
  for (let count = 0; count < 9; count += 1) logIn('people/login/alice', 'invalid username or password');
  expect((await report())[0]?.refusing).toBeUndefined();
  for (const name of ['bob', 'carol']) logIn(`people/login/${name}`, 'invalid username or password');
  const [found] = await report();
  expect(found?.refusing?.count).toBe(11);
  expect(JSON.stringify(found)).not.toMatch(/alice|bob|carol/);
});

test('a role that is named login is no login', async () => {
  const { logIn, report } = following();
  logIn('k8s/role/login', 'permission denied');
  expect(await report()).toEqual([]);
});
