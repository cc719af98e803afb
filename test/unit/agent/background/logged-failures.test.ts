import { expect, test } from 'vitest';
import { LoggedFailures, presentable } from '../../../../src/agent/background/logged-failures.js';
import { Survey } from '../../../../src/agent/background/survey.js';
import { logEntries } from '../../../../src/agent/engine/log-file.js';
import { logLines } from '../../../../src/protocol/index.js';

const at = (seconds: number) => new Date(seconds * 1_000).toISOString();
const revocation = (id: string) =>
  String.raw`${at(0)} [ERROR] expiration: failed to revoke lease: lease_id=${id} error="failed to revoke entry: resp: (*logical.Response)(nil) err: role \"x\" is in use" attempts=1`;
const rotation = (seconds: number) =>
  `${at(seconds)} [ERROR] secrets.database.database_5a59a7a4: unable to rotate credentials in periodic function: database=d role=app\n  error=\n  | 1 error occurred:\n  | \\t* no route\n  | \n  `;
const periodic = (error: string) =>
  JSON.stringify({
    '@level': 'error',
    '@message': 'error rolling back',
    '@module': 'rollback',
    '@timestamp': at(0),
    error,
    path: 'my mount/',
  });

function reported(seconds: number, ...log: readonly string[]) {
  const logged = new LoggedFailures();
  for (const entry of logEntries(logLines(log.join('\n')))) logged.note(entry);
  return new Survey().report(logged.current(seconds * 1_000));
}

test('a lease counts once, until it is revoked or no longer retried', () => {
  const log = ['db/a', 'db/a', 'db/b'].map(revocation);
  expect(reported(480, ...log)).toEqual([{ kind: 'revocation', mount: 'db/', count: 2, error: 'role "x" is in use' }]);
  expect(reported(9, ...log, `${at(5)} [INFO]  expiration: revoked lease: lease_id=db/a`)).toMatchObject([
    { count: 1 },
  ]);
  expect(reported(601, ...log)).toEqual([]);
});

test('a rotation fails until two retries are missing, however long they take', () => {
  const failure = { kind: 'rotation', mount: 'database_5a59a7a4', count: 1, error: 'role app: no route' };
  expect(reported(50, rotation(0), rotation(10))).toEqual([failure]);
  expect(reported(60, rotation(0), rotation(10))).toEqual([]);
  expect(reported(700, rotation(0), rotation(300))).toEqual([failure]);
});

test.each([
  ['Error building CRLs:\n - no key', ['crl']],
  ['error(s) occurred while rotating expired static credentials', ['rotation']],
  ['error running auto-tidy', ['periodic']],
  ['context canceled', []],
])('the periodic error %j in a JSON log is of the kind %j', (error, kinds) => {
  expect(reported(1, periodic(error))).toMatchObject(kinds.map((kind) => ({ kind, mount: 'my mount/' })));
});

test.each([
  'postgres://vault:Canary-1@db/app',
  'password=Canary-1',
  String.raw`syntax error at or near \"'Canary-1'\"`,
])('the secret in %s is masked', (error) => expect(presentable(error)).toMatch(/^(?!.*Canary).*\(masked\)/));
