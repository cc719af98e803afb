import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { namesCertificate, requestForNames } from '../../../../src/custody/index.js';
import type { Environment } from '../../../../src/environment/index.js';
import {
  namesCertificateDue,
  renewNamesCertificate,
} from '../../../../src/operations/certificates/names-certificate.js';
import { deployedProject } from '../../../support/cli/project.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { corporateAuthority } from '../../../support/custody/corporate-authority.js';

const DAY_MS = 24 * 3600_000;
const SAN = 'subjectAltName=DNS:vault.example.com';
const names = ['vault.example.com'];

let dir: string;
let environment: Environment;
let reported: string[];
beforeEach(async () => {
  ({ dir, environment } = await deployedProject());
  reported = [];
  vi.useFakeTimers({ toFake: ['Date'] });
});
afterEach(() => vi.useRealTimers());

const later = (days: number) => vi.setSystemTime(Date.now() + days * DAY_MS);
const serial = async () =>
  new X509Certificate((await namesCertificate(environment.working))?.certificate ?? '').serialNumber;
const source = (change: object) => ({ command: null, certificate: null, key: null, roots: 'root.pem', ...change });
const renew = (names_certificate: ReturnType<typeof source> | null, reissue = false) =>
  renewNamesCertificate(environment, spec(THREE, { names, names_certificate }), (line) => reported.push(line), reissue);
const due = (names_certificate: ReturnType<typeof source>) =>
  namesCertificateDue(environment, spec(THREE, { names, names_certificate }));

test('a command is asked again when two thirds of the lifetime are over, or somebody says so', async () => {
  const { sign } = corporateAuthority(dir, [SAN], 90);
  const command = source({ command: [...sign] });
  await renew(command);
  const first = await serial();
  later(59);
  await renew(command);
  expect([await serial(), await due(command)]).toEqual([first, null]);
  later(2);
  expect(await due(command)).toBe('the certificate of vault.example.com is due for renewal');
  await renew(command, true);
  expect(await serial()).not.toBe(first);
});

test('a command that fails stops nothing while the present certificate is good, and everything after that', async () => {
  const { sign } = corporateAuthority(dir, [SAN], 90);
  await renew(source({ command: [...sign] }));
  const first = await serial();
  later(61);
  await renew(source({ command: ['false'] }));
  expect(await serial()).toBe(first);
  expect(reported.join()).toContain('the current one stays in use');
  await expect(renew(source({ command: ['false'] }), true)).rejects.toMatchObject({ code: 'QRT-NAMES-CERTIFICATE' });
  later(30);
  await expect(renew(source({ command: ['false'] }))).rejects.toMatchObject({ code: 'QRT-NAMES-CERTIFICATE' });
});

test('files are taken when they hold another certificate; where they are not, the present one stays', async () => {
  const corporate = corporateAuthority(dir);
  const write = async () => {
    const { key, request } = await requestForNames(names);
    writeFileSync(path.join(dir, 'leaf.key'), key);
    writeFileSync(path.join(dir, 'leaf.pem'), corporate.issue(request, [SAN]));
  };
  const files = source({ certificate: 'leaf.pem', key: 'leaf.key' });
  await expect(renew(files)).rejects.toThrow('leaf.pem');
  await write();
  await renew(files);
  const first = await serial();
  expect(await due(files)).toBeNull();
  await write();
  expect(await due(files)).toContain('was replaced in its file');
  await renew(files);
  const second = await serial();
  expect(second).not.toBe(first);
  const elsewhere = source({ certificate: 'gone.pem', key: 'gone.key' });
  await renew(elsewhere);
  expect([await serial(), await due(elsewhere)]).toEqual([second, null]);
  expect(reported).toEqual([]);
  writeFileSync(path.join(dir, 'leaf.pem'), 'no certificate');
  const onFailure = vi.fn();
  await renewNamesCertificate(environment, spec(THREE, { names, names_certificate: files }), vi.fn(), false, onFailure);
  expect([await serial(), onFailure.mock.calls]).toMatchObject([second, [[{ code: 'QRT-NAMES-CERTIFICATE' }]]]);
});

test('nothing of it is kept once the stack names no source', async () => {
  const { sign } = corporateAuthority(dir, [SAN], 90);
  await renew(source({ command: [...sign] }));
  expect(await renew(null)).toBeUndefined();
  expect(await namesCertificate(environment.working)).toBeUndefined();
});
