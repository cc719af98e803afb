import { expect, test } from 'vitest';
import { assertComplete, bucketAt } from '../../../../src/cli/init/set-up.js';
import { Platform } from '../../../../src/constructs/index.js';
import { hasLostKey, wasSealedWhileRunning } from '../../../../src/operations/heal/power-loss.js';
import { isOverdue } from '../../../../src/operations/health/last-check.js';
import { accountName } from '../../../../src/schema/index.js';
import { hostKey } from '../../../support/review/cluster-edits.js';

const outside = { address: '10.0.0.20', hostKey: hostKey('B') };

test.each([
  [{ operationsHost: { ...outside, address: '10.0.0.1' } }, /operationsHost has .* of the host one/],
  [{ operationsHost: { ...outside, hostKey: `${hostKey('A')} comment` } }, /of the host one/],
  [{ backupServer: { ...outside, privateAddress: '10.0.0.1' } }, /backupServer has .* of the host one/],
  [{ operationsHost: outside, backupServer: { ...outside, address: 'alias' } }, /of operationsHost/],
  [{ operationsHost: { ...outside, hostKey: '' } }, /needs a hostKey/],
])('a stack keeps nodes, store and backups apart (%#)', (props, error) => {
  const hosts = [{ address: 'one', privateAddress: '10.0.0.1', hostKey: hostKey('A') }];
  expect(() => Platform.hosts(hosts, props)).toThrow(error);
});

test('long names of environments get distinct accounts that useradd accepts', () => {
  const names = ['1', '2'].map((last) => accountName('service', `${'a'.repeat(30)}${last}`));
  expect([...new Set(names)].map(({ length }) => length)).toEqual([32, 32]);
});

test.each([
  ['s3://acme/a/b?region=eu-west-1', { bucket: 'acme', prefix: 'a/b/', region: 'eu-west-1', endpoint: null }],
  [
    'https://s3.example:9000/acme/',
    { bucket: 'acme', prefix: '', region: 'us-east-1', endpoint: 'https://s3.example:9000' },
  ],
])('--backup %s is a bucket', (url, bucket) => expect(bucketAt(url)).toEqual(bucket));

test.each(['s3://acme', 'https://s3.example', 'https://id:secret@s3.example/acme', 'https://'])(
  '--backup %s is refused, and not quoted',
  (url) => expect(() => bucketAt(url)).toThrow(/^the URL of the bucket is invalid$/),
);

test.each([{ unseal: true }, { webhookFile: 'a' }, { backup: 'host', backupCredentialsFile: 'a' }])(
  'init refuses %j, which would have no effect',
  (options) => expect(() => assertComplete({ yes: true, ...options })).toThrow(/ for (the service|a bucket)/),
);

test.each([
  ['all that answer lack it', [null, null, undefined], {}, true],
  ['one has it', [null, 3], {}, false],
  ['none answers', [undefined], {}, false],
  ['another environment has taken over', [null], { movedTo: 'standby' }, false],
  ['a recovery is in progress', [null], { recovery: {} }, false],
  ['the cluster is being destroyed', [null], { dissolved: true }, false],
])('the service gives out the key, or not, if %s', (_, revisions, state, expected) => {
  const nodes = revisions.map((keyRevision, id) => ({
    id,
    report: keyRevision === undefined ? null : { keyRevision },
  }));
  const observed = {
    nodes,
    peerSeal: { members: [0, 1, 2] },
    opState: { movedTo: null, recovery: null, joining: null, ...state },
  };
  expect(hasLostKey({ seal: { type: 'peers' } } as never, observed as never)).toBe(expected);
});

test('a check is overdue after three periods, and if it is dated in the future', () => {
  const check = { when: new Date(0).toISOString(), by: '', every: 300, webhook: true, heartbeat: true };
  expect([14, 16, -16].map((minutes) => isOverdue(check, minutes * 60_000))).toEqual([false, true, true]);
});

const [UNSEALED, SEALED, STOPPED] = [
  'core: vault is unsealed',
  'core: marked as sealed',
  '==> Vault shutdown triggered',
];

test.each([
  [[UNSEALED], false],
  [[UNSEALED, STOPPED, SEALED], false],
  [[UNSEALED, SEALED], true],
  [[UNSEALED, SEALED, STOPPED], true],
  [[UNSEALED, SEALED, STOPPED, UNSEALED], false],
])('the log %j shows a seal by a person: %s', (log, expected) => {
  expect(wasSealedWhileRunning(log)).toBe(expected);
});
