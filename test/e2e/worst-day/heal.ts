import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { loseMachine } from '../../support/labs/machines.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';

/** `quorate heal` replaces lost machines. */
export function healing({ lab, access }: SharedLab): void {
  // It has the environment's store and nothing of the project. It lasts as long as the lab, because machines that are
  // started from here reach their files through it.
  const elsewhere = path.join(lab.dir, 'heal');
  const heal = (...args: readonly string[]) =>
    lab.run(process.execPath, [path.join(lab.dir, 'bin/quorate.mjs'), 'heal', lab.environment, ...args], {
      cwd: elsewhere,
    });

  beforeAll(() => {
    mkdirSync(elsewhere);
    writeFileSync(path.join(elsewhere, 'cdktf.json'), '{}');
    symlinkSync(path.join(lab.dir, '.quorate'), path.join(elsewhere, '.quorate'));
  });

  test('does nothing while no machine is lost, and waits for one that may come back', async () => {
    expect(await heal()).toMatchObject({ exitCode: 0, text: expect.stringContaining('no machine is lost') });
  });

  test('replaces a lost machine without the project, and nothing else', async () => {
    const before = await lab.status();
    const lost = before.nodes.find(({ id }) => id !== before.leader)?.id ?? '';
    await loseMachine(access, lost);
    expect(await heal()).toMatchObject({ exitCode: 0, text: expect.stringContaining('for it to come back') });
    const { exitCode, text } = await heal('--patience', '0');
    expect(exitCode, text).toBe(0);
    expect(text).toContain('healthy again');
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    const ids = after.nodes.map(({ id }) => id);
    expect(ids).not.toContain(lost);
    expect(before.nodes.filter(({ id }) => ids.includes(id))).toHaveLength(2);
  });

  test('replaces it when autopilot was changed by hand as well', async () => {
    const before = await lab.status();
    const leader = before.nodes.find(({ id }) => id === before.leader);
    await (await access.admin(leader?.address ?? '')).autopilot.configure({
      cleanup_dead_servers: true,
      min_quorum: 3,
    });
    await loseMachine(access, before.nodes.find(({ id }) => id !== before.leader)?.id ?? '');
    const { exitCode, text } = await heal('--patience', '0');
    expect(exitCode, text).toBe(0);
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
  });
}
