import path from 'node:path';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { SnapshotDir } from '../../../src/snapshots/index.js';
import type { Outcome } from '../../support/labs/lab.js';
import { metricsOf } from '../../support/labs/metrics.js';
import { REAL } from '../../support/labs/platform.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';
import { until } from '../../support/until.js';

const json = (outcome: Outcome): unknown => JSON.parse(outcome.stdout);

/** Snapshots on a schedule of a few seconds. */
export function schedule({ lab, access, put, get, succeeds }: SharedLab): void {
  const quorate = (...args: string[]) => lab.quorate(args);

  describe('snapshots on schedule', () => {
    const listed = z.array(
      z.object({ id: z.string(), kind: z.string(), taken_by: z.string(), machine: z.string().nullable() }),
    );
    /** Real machines keep their snapshots on their own disks; the others share the environment's directory. */
    const scheduled = async (leader: string) => {
      const kept = listed.parse(json(await quorate('snapshot', 'list', lab.environment, '--json')));
      return kept.filter(({ kind, machine }) => kind === 'scheduled' && machine === (REAL ? leader : null));
    };
    const takenBy = (leader: string) =>
      until(`${leader} takes one`, async () => {
        const found = await scheduled(leader);
        return found.some(({ taken_by }) => taken_by === leader) || { not: found };
      });

    test('are taken by the leader, also after leadership moved, and only the newest of an hour is kept', async () => {
      const before = (await lab.status()).leader ?? '';
      await takenBy(before);
      await succeeds('node step-down');
      const after = (await lab.status()).leader ?? '';
      expect(after).not.toBe(before);
      await takenBy(after);
      await until('all but the newest of the hour are deleted', async () => {
        const found = await scheduled(after);
        return found.length <= 2 || { not: found };
      });
      const verified = await quorate('snapshot', 'verify', lab.environment, 'latest');
      expect(verified.exitCode, verified.text).toBe(0);
    });

    if (REAL)
      test('can be pulled from a machine’s own disk, and restored from there', async () => {
        const dir = new SnapshotDir(path.join(lab.dir, 'pulled'));
        const pulled = await quorate('snapshot', 'pull', lab.environment, 'latest', '--to', `${lab.dir}/pulled`);
        expect(pulled.exitCode, pulled.text).toBe(0);
        const { id } = await dir.find('latest');
        // A snapshot that was pulled stays on its machine for a day, whatever the schedule keeps.
        const leader = (await lab.status()).leader ?? '';
        expect((await scheduled(leader)).map((one) => one.id)).toContain(id);
        const inspected = await quorate('snapshot', 'inspect', lab.environment, id);
        expect(inspected).toMatchObject({ exitCode: 0, text: expect.stringContaining(`kept on  ${leader}`) });
        await put('after the pull', 'lost with the restore');
        const restored = await quorate('restore', lab.environment, '--snapshot', id);
        access.cluster.logins.forget();
        expect(restored.exitCode, restored.text).toBe(0);
        expect(await get('after the pull')).toBeUndefined();
        expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
      });

    test('status reports their age, and the metrics of the leader how long they took', async () => {
      const report = await lab.status();
      expect(report.snapshots).toMatchObject({ newest: expect.any(String), failure: null, uncopied: null });
      const leader = report.nodes.find(({ id }) => id === report.leader);
      const metrics = await metricsOf(access, leader?.address ?? '');
      expect(metrics).toMatch(/quorate_snapshot_newest_seconds \d{10}/);
      const seconds = Number(/^quorate_snapshot_duration_seconds (\S+)$/m.exec(metrics)?.[1]);
      expect(seconds).toBeGreaterThan(0);
      // No snapshot takes longer than its agent has run.
      const started = Number(/^process_start_time_seconds (\S+)$/m.exec(metrics)?.[1]);
      expect(seconds).toBeLessThan(Date.now() / 1000 - started);
      expect(metrics).toContain('quorate_snapshot_failed_seconds 0');
    });
  });
}
