import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { ENGINE } from '../../support/labs/engine.js';
import { journalOf } from '../../support/labs/journal.js';
import type { Outcome } from '../../support/labs/lab.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';

const json = (outcome: Outcome): unknown => JSON.parse(outcome.stdout);

/** A snapshot is restored into the running cluster. */
export function restore({ lab, access, admin, put, get, succeeds }: SharedLab): void {
  const quorate = (...args: string[]) => lab.quorate(args);

  async function takeSnapshot(): Promise<{ id: string; index: number; cluster_id: string }> {
    const taken = await quorate('snapshot', 'take', lab.environment, '--json');
    expect(taken.exitCode, taken.text).toBe(0);
    return z.object({ id: z.string(), index: z.number(), cluster_id: z.string() }).parse(json(taken));
  }

  describe('a snapshot that is restored into the running cluster', () => {
    let first: Awaited<ReturnType<typeof takeSnapshot>>;
    let restored: Outcome;

    beforeAll(async () => {
      await put('changed', 'before');
      first = await takeSnapshot();
      await put('changed', 'after');
      await put('later', 'written after the snapshot');
      await (await admin()).remove(`${MOUNT}/metadata/kept`);
      // Restore under another leader than at the time of the snapshot: standbys must not look for the old one.
      await succeeds('node step-down');
      const plan = await quorate('restore', lab.environment, '--snapshot', first.id, '--plan');
      expect(plan.text).toMatch(/\d+ log entries of the last \d+ s are not in the snapshot/);
      expect(await get('changed')).toBe('after');
      restored = await quorate('restore', lab.environment, '--snapshot', first.id, '--json');
      access.cluster.logins.forget();
    });

    test('brings back deleted and changed secrets, and removes later ones', async () => {
      expect(restored.exitCode, restored.text).toBe(0);
      expect(await get('kept')).toBe('from the beginning');
      expect(await get('changed')).toBe('before');
      expect(await get('later')).toBeUndefined();
    });

    test('reports loss and duration, and leaves a safety snapshot that can undo the restore', async () => {
      expect(json(restored)).toMatchObject({
        snapshot: first.id,
        cluster_id: first.cluster_id,
        lost: { entries: expect.any(Number), seconds: expect.any(Number) },
        recovery_ms: expect.any(Number),
        voters: expect.arrayContaining((await lab.status()).nodes.map(({ id }) => id)),
      });
      const { safety_snapshot } = z.object({ safety_snapshot: z.string() }).parse(json(restored));
      const undone = await quorate('restore', lab.environment, '--snapshot', safety_snapshot);
      access.cluster.logins.forget();
      expect(undone.exitCode, undone.text).toBe(0);
      expect(await get('later')).toBe('written after the snapshot');
      expect(await journalOf(access, 'restore')).toEqual(
        expect.arrayContaining(['restore-cluster done', 'operation done']),
      );
    });

    test('leaves a healthy cluster that takes writes through every node', async () => {
      const report = await lab.status();
      expect(report).toMatchObject({ healthy: true, voters: 3, cluster_id: first.cluster_id });
      for (const { id, address } of report.nodes) {
        await (await access.admin(address)).kv2(MOUNT).put(`through/${id}`, { value: id });
      }
    });

    test('is refused before anything changes if it is damaged or does not fit the cluster', async () => {
      await put('changed', 'untouched');
      const { id } = await takeSnapshot();
      const manifest = path.join(lab.store, 'snapshots', `${id}.json`);
      const text = readFileSync(manifest, 'utf8');
      const refusals: readonly (readonly [change: (text: string) => string, code: string])[] = [
        [(all) => all.replace(first.cluster_id, 'another-cluster'), 'QRT-SNAPSHOT-OTHER-CLUSTER'],
        [(all) => all.replace(`"version": "${ENGINE.version}"`, '"version": "99.0.0"'), 'QRT-SNAPSHOT-NEWER'],
        [(all) => all.replace(/("key": "[^"]+)/, '$1-another'), 'QRT-SNAPSHOT-OTHER-SEAL'],
      ];
      for (const [change, code] of refusals) {
        writeFileSync(manifest, change(text));
        const refused = await quorate('restore', lab.environment, '--snapshot', id);
        expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining(code) });
      }
      writeFileSync(manifest, text);
      truncateSync(path.join(lab.store, 'snapshots', `${id}.snap`), 1000);
      const cut = await quorate('restore', lab.environment, '--snapshot', id);
      expect(cut).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-SNAPSHOT-TRUNCATED') });
      expect((await quorate('snapshot', 'verify', lab.environment)).exitCode).toBe(1);
      expect(await get('changed')).toBe('untouched');
    });
  });
}
