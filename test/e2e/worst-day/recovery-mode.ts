import { beforeAll, expect, test } from 'vitest';
import { readJournal } from '../../../src/state/index.js';
import type { Lab } from '../../support/labs/lab.js';
import { leaderAndFollower, MOUNT } from '../../support/labs/lab-access.js';
import { reads } from '../../support/labs/reads.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';

/** Recovery mode repairs the storage. */
export function recoveryMode({ lab, access, admin }: SharedLab): void {
  const POLICY = 'path "broken/*" { capabilities = ["read"] }';
  let before: Awaited<ReturnType<Lab['status']>>;
  let node: string;

  const quorate = (...args: string[]) => lab.quorate(args);

  beforeAll(async () => {
    await (await admin()).policies.put('broken', POLICY);
    before = await lab.status();
    [, node] = leaderAndFollower(before);
  });

  test('needs a confirmation, and the other recover commands fail before it has begun', async () => {
    const unasked = await quorate('recover', 'start', lab.environment, node);
    expect(unasked).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-CONFIRM') });
    const plan = await quorate('recover', 'start', lab.environment, node, '--plan');
    expect(plan.stdout.match(/^\d\. .+: /gm)).toHaveLength(5);
    for (const command of ['token', 'list', 'finish']) {
      const refused = await quorate('recover', command, lab.environment);
      expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-NO-RECOVERY') });
    }
    expect(await lab.status()).toMatchObject({ healthy: true, leader: before.leader });
  });

  test('stops every node, starts one in recovery mode, and blocks deploys', async () => {
    const started = await quorate('recover', 'start', lab.environment, node, '--yes', '--json');
    access.cluster.logins.forget();
    expect(started.exitCode, started.text).toBe(0);
    expect(JSON.parse(started.stdout)).toMatchObject({ node, halted: expect.arrayContaining([before.leader]) });
    const status = await lab.status();
    expect(status.problems.map(({ code }) => code)).toContain('QRT-RECOVERY-UNDERWAY');
    const deploy = await lab.quorate(['plan', lab.environment]);
    expect(deploy.text).toContain('QRT-RECOVERY-UNDERWAY');
    const early = await quorate('recover', 'list', lab.environment);
    expect(early).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-NO-RECOVERY-TOKEN') });
  });

  test('storage is listed, read and deleted with a token made of shares, which is never shown', async () => {
    const token = await quorate('recover', 'token', lab.environment, '--json');
    expect(token.exitCode, token.text).toBe(0);
    expect(JSON.parse(token.stdout)).toEqual({ given: 3, required: 3, made: true });
    expect(token.text).not.toContain('hvr.');
    expect((await quorate('recover', 'list', lab.environment)).stdout.split('\n')).toEqual(
      expect.arrayContaining(['core/', 'logical/', 'sys/']),
    );
    expect((await quorate('recover', 'list', lab.environment, 'sys/policy/')).stdout).toContain('broken');
    expect((await quorate('recover', 'read', lab.environment, 'sys/policy/broken')).stdout).toContain('broken/*');
    const none = await quorate('recover', 'delete', lab.environment, 'sys/policy/none', '--yes');
    expect(none).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-NO-ENTRY') });
    const deleted = await quorate('recover', 'delete', lab.environment, 'sys/policy/broken', '--yes');
    expect(deleted.exitCode, deleted.text).toBe(0);
    expect((await quorate('recover', 'list', lab.environment, 'sys/policy/')).stdout).not.toContain('broken');
  });

  test('afterwards every node has the repaired storage and all other data', async () => {
    const finished = await quorate('recover', 'finish', lab.environment, '--json');
    expect(finished.exitCode, finished.text).toBe(0);
    console.info(`recovered in ${JSON.parse(finished.stdout).recovery_ms} ms`);
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    for (const { id, address } of before.nodes) {
      const client = await access.admin(address);
      expect(await client.policies.list()).not.toContain('broken');
      await reads(client, 'kept', 'from the beginning');
      await client.kv2(MOUNT).put(`through/${id}`, { value: id });
    }
    const kinds = new Set((await readJournal(access.environment.store)).map(({ entry }) => entry.kind));
    expect([...kinds]).toEqual(
      expect.arrayContaining(['recover-start', 'recover-token', 'recover-delete', 'recover-finish']),
    );
    expect((await lab.deploy()).text).toContain('nothing to do');
  });
}
