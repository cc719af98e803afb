import { copyFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { logsCommand } from '../../../src/cli/logs.js';
import { writeSpec } from '../../../src/cluster/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { matchesPath } from '../../../src/operations/logs/audit-entry.js';
import { auditFileOf } from '../../../src/schema/index.js';
import { auditLine } from '../../support/agent/audit-lines.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';
import { checkout } from '../../support/drivers/checkout.js';

const [A, B] = ['a-00000001', 'b-00000002'];
const day = (number: number, clock = '12:00') => `2026-11-${number}T${clock}:00.000Z`;

/** An environment without machines, and with an archive. */
async function archived() {
  const { dir, environment } = await deployedProject();
  const add = async (node: string, lines: readonly string[], { of = 'test', isDamaged = false } = {}) => {
    const { name, body } = await auditFileOf(Buffer.from(lines.join('')), { environment: of, node });
    await environment.store.put(`history/audit/${name}`, isDamaged ? body.subarray(0, 20) : body);
    return name;
  };
  return { add, logs: (line: string) => call(logsCommand, dir, ['test', ...line.split(' ')]) };
}

const pathsOf = ({ stdout }: { stdout: string }) => [...stdout.matchAll(/ read (\S+)/g)].map(([, path]) => path);

describe('quorate logs --audit', () => {
  test('finds entries by time, path and node, oldest first and each once', async () => {
    const { add, logs } = await archived();
    await add(A, [auditLine(day(10), 'kv/one'), auditLine(day(12), 'kv/three')]);
    await add(A, [auditLine(day(12), 'kv/three'), auditLine(day(13), 'sys/four')]);
    await add(B, [auditLine(day(11), 'kv/two', { error: '1 error:\n\t* denied\u001b[2J\n' })]);
    await add(B, [auditLine(day(11), 'kv/of-another')], { of: 'staging' });

    const all = await logs('--since 2026-11-01');
    expect([all.exitCode, pathsOf(all)]).toEqual([0, ['kv/one', 'kv/two', 'kv/three', 'sys/four']]);
    expect(all.stdout).toContain(
      `${day(11)} ${B} request  read kv/two alice 10.0.0.7 error: 1 error: * denied\\u{1b}[2J\n`,
    );
    expect(pathsOf(await logs(`--since ${day(11)} --until 2026-11-13T13:00+01:00`))).toEqual(['kv/two', 'kv/three']);
    expect(pathsOf(await logs('--until 2026-11-12'))).toEqual(['kv/two']);
    expect(pathsOf(await logs('a --since 2026-11-01 --path kv/*'))).toEqual(['kv/one', 'kv/three']);
    expect((await logs('--since 2026-11-13 --json')).stdout).toBe(auditLine(day(13), 'sys/four'));
  });

  test('reads only the files of the period, and fails if one of those is damaged', async () => {
    const { add, logs } = await archived();
    await add(A, [auditLine(day(15), 'wanted')]);
    const [before] = await Promise.all([10, 20].map((at) => add(A, [auditLine(day(at), 'x')], { isDamaged: true })));
    expect(await logs('--since 2026-11-14 --until 2026-11-16')).toMatchObject({ exitCode: 0, stderr: '' });
    const wider = await logs('--since 2026-11-01 --until 2026-11-16');
    expect([wider.exitCode, pathsOf(wider), wider.stderr]).toEqual([
      1,
      ['wanted'],
      expect.stringContaining(`${before}`),
    ]);
  });

  test('fails if the storage cannot be listed', async () => {
    const storage = { bucket: 'acme', region: 'eu-west-1', prefix: '', endpoint: null, kms_key_id: null };
    const { dir } = await deployedProject({
      snapshots: {
        every: 3_600,
        keep: { hourly: 1, daily: 0, weekly: 0 },
        storage: { ...storage, endpoint: 'http://127.0.0.1:9', credentials_file: '/missing', thinned_by: 'storage' },
      },
    });
    expect(await call(logsCommand, dir, ['test', '--audit'])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('cannot be listed'),
    });
  });

  test('reads the disks of an earlier agent and of a node that is off', async () => {
    const { root, driver, spec: machine } = await checkout();
    await writeSpec(openEnvironment(dirname(root), 'lab').store, spec(THREE, { environment: 'lab' }));
    for (const slot of ['a', 'b']) {
      const { id, home } = await driver.create(await machine(slot));
      writeFileSync(join(home, 'logs/audit.log.1'), auditLine(Date.now(), slot));
      if (slot === 'b') await driver.cutPower(id);
    }
    const found = await call(logsCommand, dirname(root), ['lab', '--audit']);
    expect([found.exitCode, pathsOf(found)], found.stderr).toEqual([0, ['a', 'b']]);
  });

  test('fails if a node has deleted entries of the period, and has no place for backups', async () => {
    const { root, driver, spec: machine } = await checkout();
    await writeSpec(openEnvironment(dirname(root), 'lab').store, spec(THREE, { environment: 'lab' }));
    const { id, home } = await driver.create(await machine('a'));
    const line = auditLine(day(10), 'old', { error: 'x'.repeat(1024 ** 2) });
    writeFileSync(join(home, 'logs/audit.log.1'), line.repeat(32));
    const logs = (since: string) => call(logsCommand, dirname(root), ['lab', '--since', since, '--path', 'none']);
    expect((await logs('2026-11-09')).exitCode).toBe(0);
    for (let number = 2; number <= 8; number += 1)
      copyFileSync(join(home, 'logs/audit.log.1'), join(home, `logs/audit.log.${number}`));
    const { exitCode, stderr } = await logs('2026-11-09');
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`${id} has kept its log only from ${day(10)} on`)]);
  });

  test.for(['--since yesterday', '--since 2026-02-30', '--since 1h --until 2h', '--audit --follow'])(
    'rejects %s',
    async (line) => {
      const { logs } = await archived();
      const result = await logs(line).catch((error: { exitCode: number }) => error);
      expect(result.exitCode).toBe(1);
    },
  );
});

test.for([
  ['kv/a', 'kv/a', true],
  ['/kv/a', 'kv/a', true],
  ['kv/a', 'kv/ab', false],
  ['kv/*', 'kv/a/b', true],
  ['*/data/*b', 'kv/data/ab', true],
  ['a*a', 'a', false],
  ['k.', 'kv', false],
] as const)('the pattern %s and the path %s', ([pattern, path, matches]) => {
  expect(matchesPath(pattern, path)).toBe(matches);
});
