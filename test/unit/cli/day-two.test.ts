import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import { certsCommand } from '../../../src/cli/certs.js';
import { drillCommand } from '../../../src/cli/drill.js';
import { keysCommand } from '../../../src/cli/keys.js';
import { labCommand } from '../../../src/cli/lab.js';
import { recoverCommand } from '../../../src/cli/recover.js';
import { joinCommand, rejoinCommand, removeCommand, stepDownCommand } from '../../../src/cli/rejoin.js';
import { restoreCommand } from '../../../src/cli/restore.js';
import { snapshotCommand } from '../../../src/cli/snapshot.js';
import type { CommandIO } from '../../../src/lib/terminal.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject } from '../../support/cli/project.js';

const NODE = 'a-00000001';
type Made = (io: CommandIO) => Command;

/** Commands that change a cluster: title, command, and its arguments for an environment. */
const CHANGING: readonly (readonly [string, Made, (environment: string) => string[]])[] = [
  ['step-down', stepDownCommand, (environment) => [environment]],
  ['remove', removeCommand, (environment) => [environment, NODE]],
  ['join', joinCommand, (environment) => [environment, NODE]],
  ['rejoin', rejoinCommand, (environment) => [environment, NODE]],
  ['snapshot take', snapshotCommand, (environment) => ['take', environment]],
  ['snapshot prune', snapshotCommand, (environment) => ['prune', environment]],
  ['restore', restoreCommand, (environment) => [environment, '--snapshot', 'latest']],
  ['keys rotate', keysCommand, (environment) => ['rotate', environment]],
  ['certs renew', certsCommand, (environment) => ['renew', environment]],
  ['keys rekey', keysCommand, (environment) => ['rekey', environment]],
  ['keys verify', keysCommand, (environment) => ['verify', environment]],
  ['keys root', keysCommand, (environment) => ['root', environment]],
  ['recover start', recoverCommand, (environment) => ['start', environment, NODE]],
  ['recover token', recoverCommand, (environment) => ['token', environment]],
  ['recover delete', recoverCommand, (environment) => ['delete', environment, 'sys/policy/none']],
  ['recover finish', recoverCommand, (environment) => ['finish', environment]],
  ['recover quorum', recoverCommand, (environment) => ['quorum', environment]],
  ['drill restore', drillCommand, (environment) => ['restore', environment]],
];
const READING: typeof CHANGING = [
  ['snapshot list', snapshotCommand, (environment) => ['list', environment]],
  ['snapshot copies', snapshotCommand, (environment) => ['copies', environment]],
  ['snapshot fetch', snapshotCommand, (environment) => ['fetch', environment, 'latest']],
  ['keys status', keysCommand, (environment) => ['status', environment]],
  ['keys export', keysCommand, (environment) => ['export', environment, '--to', 'shares']],
  ['recover list', recoverCommand, (environment) => ['list', environment]],
  ['recover read', recoverCommand, (environment) => ['read', environment, 'sys/policy/none']],
  ['certs status', certsCommand, (environment) => ['status', environment]],
];

test.each([...CHANGING, ...READING])('%s says that nothing was deployed, and what to do', async (_, make, args) => {
  const { exitCode, stdout, stderr } = await call(make, await emptyProject(), args('lab'));
  expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
  expect(stderr).toContain('QRT-NOT-DEPLOYED: lab has no cluster here');
});

describe('on an environment whose machines are gone', () => {
  test.each(CHANGING.slice(0, 5))('%s fails without a leader, also with --plan', async (_, make, args) => {
    const { dir } = await deployedProject();
    for (const more of [[], ['--plan'], ['--json']]) {
      const { exitCode, stdout, stderr } = await call(make, dir, [...args('test'), ...more]);
      expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
      expect(stderr).toContain('QRT-NO-LEADER');
    }
  });

  test('a failed command leaves its entries in the journal, a plan leaves none', async () => {
    const { dir, environment } = await deployedProject();
    await call(stepDownCommand, dir, ['test', '--plan']);
    expect(await environment.store.list('journal/')).toEqual([]);
    await call(stepDownCommand, dir, ['test']);
    expect(await environment.store.list('journal/')).toHaveLength(2);
  });

  test('certs renew plans one node after the other, or only the named node', async () => {
    const { dir } = await deployedProject();
    const all = await call(certsCommand, dir, ['renew', 'test', '--plan']);
    expect(all.stdout.match(/^\d\. renew the certificate of/gm)).toHaveLength(3);
    const one = await call(certsCommand, dir, ['renew', 'test', NODE, '--plan']);
    expect(one.stdout).toMatch(new RegExp(`^1\\. renew the certificate of ${NODE}: [^\\n]+\\n$`));
    const none = await call(certsCommand, dir, ['renew', 'test', 'z-00000009']);
    expect(none.stderr).toContain('QRT-NOT-DESIRED');
  });

  test('snapshot copies fails if the stack names no object storage', async () => {
    const { dir } = await deployedProject();
    expect((await call(snapshotCommand, dir, ['copies', 'test'])).stderr).toContain('QRT-SNAPSHOT-NO-STORAGE');
  });

  test('keys status fails if the cluster was never initialized', async () => {
    const { dir } = await deployedProject();
    expect((await call(keysCommand, dir, ['status', 'test'])).stderr).toContain('test has no keys in custody');
  });
});

describe('quorate lab exercise', () => {
  test('with --plan explains every step and runs none', async () => {
    const { exitCode, stdout } = await call(labCommand, await emptyProject(), ['exercise', 'all', '--plan']);
    expect(exitCode).toBe(0);
    expect(stdout.match(/^- .+: .+$/gm)).toHaveLength(10);
  });

  test('refuses any cluster that is not a lab, because it stops machines and deletes data', async () => {
    const custody = { type: 'pgp' as const, shares: 3, threshold: 2, recipients: ['a', 'b', 'c'] };
    const { dir } = await deployedProject({ custody });
    const { exitCode, stderr } = await call(labCommand, dir, ['exercise', '4', 'test']);
    expect(exitCode).toBe(1);
    expect(stderr).toContain('QRT-EXERCISE');
  });
});
