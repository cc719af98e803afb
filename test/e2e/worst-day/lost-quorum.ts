import { beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../support/labs/lab.js';
import { leaderAndFollower, MOUNT } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import { reads } from '../../support/labs/reads.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';

/** Two of three machines are lost. */
export function lostQuorum({ lab, access }: SharedLab): void {
  let before: Awaited<ReturnType<Lab['status']>>;
  const recover = (...args: string[]) => lab.quorate(['recover', 'quorum', lab.environment, ...args]);

  beforeAll(async () => {
    before = await lab.status();
  });

  test('is not recovered while a majority is available', async () => {
    expect(await recover()).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-QUORUM-THERE') });
  });

  test('is recovered only if the lost nodes are named and the loss is confirmed twice', async () => {
    const [leader, follower] = leaderAndFollower(before);
    for (const id of [leader, follower]) await killMachine(access, id);
    access.cluster.logins.forget();
    expect(await recover()).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-NODE-UNREACHABLE') });
    const lost = ['--lost', leader, follower];
    expect((await recover('--plan', ...lost)).stdout).toContain(
      'Lost permanently: every write that was acknowledged by',
    );
    expect((await recover('--yes', ...lost)).text).toContain('QRT-CONFIRM');
    expect((await recover('--accept-loss', ...lost)).text).toContain('QRT-CONFIRM');
    expect((await lab.status()).leader).toBeNull();
  });

  test('the newest survivor goes on alone, and the next deploy adds nodes up to three voters', async () => {
    const [leader, follower] = leaderAndFollower(before);
    const survivor = before.nodes.find(({ id }) => id !== leader && id !== follower);
    const recovered = await recover('--yes', '--accept-loss', '--json', '--lost', leader, follower);
    expect(recovered.exitCode, recovered.text).toBe(0);
    const result = JSON.parse(recovered.stdout);
    console.info(`led again after ${result.recovery_ms} ms`);
    expect(result).toMatchObject({ node: survivor?.id, wiped: [], lost: expect.arrayContaining([leader, follower]) });
    const alone = await access.admin(survivor?.address ?? '');
    expect((await alone.kv2(MOUNT).get('kept'))?.data).toEqual({ value: 'from the beginning' });
    await alone.kv2(MOUNT).put('later', { value: 'written alone' });
    await lab.deploy();
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    for (const { id, address } of after.nodes) {
      const client = await access.admin(address);
      await reads(client, 'later', 'written alone');
      await client.kv2(MOUNT).put(`through/${id}`, { value: id });
    }
  });
}
