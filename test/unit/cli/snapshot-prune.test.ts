import { createReadStream } from 'node:fs';
import { expect, test } from 'vitest';
import { snapshotCommand } from '../../../src/cli/snapshot.js';
import type { ClusterSpec } from '../../../src/cluster/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';
import { kept } from '../../support/snapshots/kept.js';

const HOUR = 3_600_000;

/** A project with a snapshot for each of the last hours, oldest last. */
async function projectWith(hours: number, keep: NonNullable<ClusterSpec['snapshots']>['keep'] | null) {
  const { dir, environment } = await deployedProject({
    snapshots: keep && { every: 3600, keep, storage: null },
  });
  const { manifest, file } = await kept();
  const ids: string[] = [];
  for (let ago = 0; ago < hours; ago += 1) {
    const taken = new Date(Date.now() - ago * HOUR).toISOString();
    const id = `${taken.replaceAll(/[-:]|\.\d+/g, '')}-1`;
    ids.push(id);
    await environment.snapshots.adopt({ ...manifest, id, taken, kind: 'scheduled' }, createReadStream(file));
  }
  return { dir, environment, ids };
}

test('prune keeps as many snapshots as the stack says, and fewer only if an option says so', async () => {
  const { dir, environment, ids } = await projectWith(40, { hourly: 48, daily: 0, weekly: 0 });
  const { exitCode, stdout } = await call(snapshotCommand, dir, ['prune', 'test']);
  expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: '0 deleted\n' });
  expect(await environment.snapshots.list()).toHaveLength(40);

  const fewer = await call(snapshotCommand, dir, ['prune', 'test', '--hourly', '38']);
  expect(fewer.stdout).toBe('2 deleted\n');
  expect(fewer.stderr).toContain(
    'kept are 38 hourly, 0 daily, 0 weekly, as asked; the stack keeps 48 hourly, 0 daily, 0 weekly',
  );
  expect((await environment.snapshots.list()).map(({ id }) => id)).toEqual(ids.slice(0, 38));
});

test('prune lists all snapshots that it will delete before it deletes the first one', async () => {
  const { dir, ids } = await projectWith(5, { hourly: 2, daily: 0, weekly: 0 });
  const { stderr } = await call(snapshotCommand, dir, ['prune', 'test']);
  const announced = stderr.slice(0, stderr.indexOf('delete snapshot'));
  for (const id of ids.slice(2)) expect(announced).toContain(id);
  for (const id of ids.slice(0, 2)) expect(stderr).not.toContain(id);
});

test('if the stack has no schedule, prune keeps 24 hourly, 7 daily and 4 weekly snapshots', async () => {
  const { dir } = await projectWith(30, null);
  const { stdout } = await call(snapshotCommand, dir, ['prune', 'test', '--plan']);
  expect(stdout).toContain('kept are 24 hourly, 7 daily, 4 weekly');
});
