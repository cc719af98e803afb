import path from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import * as z from 'zod';
import type { Lab, Outcome } from '../../support/labs/lab.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';
import { until } from '../../support/until.js';

/** Every machine is lost, and a snapshot is restored. */
export function totalLoss({ lab, access, admin }: SharedLab): void {
  let before: Awaited<ReturnType<Lab['status']>>;
  let snapshot: string;
  let restored: Outcome;

  beforeAll(async () => {
    await (await admin()).policies.put('kept', 'path "kept/*" { capabilities = ["read"] }');
    before = await lab.status();
    const taken = await lab.quorate(['snapshot', 'take', lab.environment, '--json']);
    snapshot = z.object({ id: z.string() }).parse(JSON.parse(taken.stdout)).id;
    await (await admin()).kv2(MOUNT).put('too late', { value: 'written after the snapshot' });
    access.cluster.logins.forget();
  });

  test('a restore is refused until a deploy has created new machines', async () => {
    for (const { id } of before.nodes) await killMachine(access, id);
    const early = await lab.quorate(['restore', lab.environment, '--snapshot', snapshot]);
    expect(early).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-NO-MACHINE') });
    for (const { id } of before.nodes) await access.environment.driver.destroy(id);
    const deployed = await lab.tryDeploy();
    expect(deployed.exitCode).not.toBe(0);
    expect(deployed.text).toContain('QRT-KEYS-WITHOUT-CLUSTER');
  });

  test('a restore that is killed midway loses nothing: the next one starts again', async () => {
    const firstNode =
      (await access.environment.driver.list(lab.environment)).find(({ slot }) => slot === 'a')?.id ?? '';
    const program = path.join(lab.dir, 'bin/quorate.mjs');
    const killed = lab.start(process.execPath, [program, 'restore', lab.environment, '--snapshot', snapshot]);
    await until('the node was initialized for it', async () => {
      const { state } = await (await access.environment.agent(firstNode)).initialization();
      return state === 'replied' || { not: state };
    });
    process.kill(-killed.pid, 'SIGKILL');
    await killed.ended;
    const plan = await lab.quorate(['restore', lab.environment, '--snapshot', snapshot, '--plan']);
    expect(plan.text).toContain(`discard what an earlier attempt left on ${firstNode}`);
  });

  test('the newest snapshot is restored into one new machine, and the others join it', async () => {
    const plan = await lab.quorate(['restore', lab.environment, '--snapshot', 'latest', '--plan']);
    expect(plan.text).toContain(`restore ${snapshot} into a-`);
    restored = await lab.quorate(['restore', lab.environment, '--snapshot', 'latest', '--json']);
    expect(restored.exitCode, restored.text).toBe(0);
    expect(JSON.parse(restored.stdout)).toMatchObject({
      snapshot,
      safety_snapshot: null,
      cluster_id: before.cluster_id,
      lost: { entries: null },
    });
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    expect(after.nodes.map(({ id }) => id)).not.toEqual(expect.arrayContaining(before.nodes.map(({ id }) => id)));
  });

  test('old secrets and policies are there, later ones are not, and every node takes writes', async () => {
    expect((await (await admin()).kv2(MOUNT).get('kept'))?.data).toEqual({ value: 'from the beginning' });
    expect(await (await admin()).kv2(MOUNT).get('too late')).toBeNull();
    expect(await (await admin()).policies.get('kept')).toContain('kept/*');
    for (const { id, address } of (await lab.status()).nodes) {
      await (await access.admin(address)).kv2(MOUNT).put(`through/${id}`, { value: id });
    }
  });

  test('the next deploy removes the lost machines from the state of Terraform', async () => {
    await lab.deploy();
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
  });
}
