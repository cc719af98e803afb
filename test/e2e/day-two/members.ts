import { describe, expect, test } from 'vitest';
import { OperationLock } from '../../../src/state/index.js';
import { CountingClient, whileCounting } from '../../support/labs/counting-client.js';
import { ENGINE } from '../../support/labs/engine.js';
import { journalOf } from '../../support/labs/journal.js';
import type { Outcome } from '../../support/labs/lab.js';
import { leaderAndFollower } from '../../support/labs/lab-access.js';
import { loseMachine } from '../../support/labs/machines.js';
import type { SharedLab } from '../../support/labs/shared-lab.js';
import { mountWithoutSalt } from '../../support/labs/unsaved-secrets.js';
import { until } from '../../support/until.js';

const json = (outcome: Outcome): unknown => JSON.parse(outcome.stdout);

/** `step-down`, `remove`, `join`, `rejoin` and `secret rescue`. */
export function members({ lab, access, balancer, admin, succeeds }: SharedLab): void {
  const quorate = (...args: string[]) => lab.quorate(args);

  /** This client follows no redirect, and after a step-down a standby redirects until it has found the new leader. */
  async function atLeader() {
    const { nodes, leader } = await lab.status();
    return await access.admin(nodes.find(({ id }) => id === leader)?.address ?? '');
  }

  describe('commands that change members', () => {
    test('step-down moves leadership, but not with --plan', async () => {
      const { leader } = await lab.status();
      const plan = await quorate('node', 'step-down', lab.environment, '--plan');
      expect(plan.stdout).toContain(`step down ${leader}`);
      expect((await lab.status()).leader).toBe(leader);
      const counting = await CountingClient.start(access, balancer());
      const moved = await whileCounting(counting, async () => {
        await until('the client has counted past 10', async () => counting.count > 10 || { not: counting.count });
        return await quorate('node', 'step-down', lab.environment, '--json');
      });
      expect(json(moved)).toMatchObject({ from: leader, to: expect.not.stringMatching(leader ?? '') });
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, problems: [] });
      expect(await journalOf(access, 'step-down')).toEqual(
        expect.arrayContaining(['step-down started', 'step-down done', 'operation done']),
      );
    });

    if (ENGINE.name === 'openbao')
      test('leadership stays where alone secrets can be read, until they are rescued', async () => {
        const team = await mountWithoutSalt(await atLeader(), 'team');
        await team.put('app/db', { password: 'first' });
        await team.put('app/db', { password: 'second' });
        const { leader } = await lab.status();
        for (const command of [
          ['node', 'step-down'],
          ['drill', 'restore'],
        ]) {
          const refused = await quorate(...command, lab.environment);
          expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-SECRETS-UNSAVED') });
          expect(refused.text).toContain(`quorate secret rescue ${lab.environment} team/`);
        }
        expect((await lab.status()).leader).toBe(leader);
        const rescued = await quorate('secret', 'rescue', lab.environment, 'team/', '--json');
        expect(json(rescued)).toEqual({ engine: 'team/', secrets: 1 });
        expect((await quorate('node', 'step-down', lab.environment)).exitCode).toBe(0);
        const led = (await atLeader()).kv2('team');
        expect(await led.get('app/db')).toEqual({ data: { password: 'second' }, version: 2 });
        expect((await led.get('app/db', { version: 1 }))?.data).toEqual({ password: 'first' });
      });

    test('remove and rejoin refuse a live voter if that puts the quorum at risk', async () => {
      const [, follower] = leaderAndFollower(await lab.status());
      const removed = await quorate('node', 'remove', lab.environment, follower);
      expect(removed).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-TOLERANCE-AT-RISK') });
      const rejoined = await quorate('node', 'rejoin', lab.environment, follower);
      expect(rejoined).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-QUORUM-AT-RISK') });
      expect((await lab.status()).voters).toBe(3);
    });

    test('a removed node with old data is recognised, refused by join, and brought back by rejoin', async () => {
      const before = await lab.status();
      const [, follower] = leaderAndFollower(before);
      await (await admin()).raft.removePeer(follower);
      // A node of OpenBao is not told that it was removed.
      const reported = ENGINE.name === 'vault' ? 'QRT-REMOVED' : 'QRT-NOT-A-VOTER';
      await until('the status says that the node is no member', async () => {
        const { problems } = await lab.status();
        return problems.some(({ code }) => code === reported) || { not: problems };
      });
      const refused = await quorate('node', 'join', lab.environment, follower);
      expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-OLD-DATA') });
      expect(refused.text).toContain(`quorate node rejoin ${lab.environment} ${follower}`);
      const rejoined = await quorate('node', 'rejoin', lab.environment, follower);
      expect(rejoined.exitCode, rejoined.text).toBe(0);
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
      expect((await quorate('node', 'rejoin', lab.environment, 'nobody')).text).toContain('QRT-NOT-DESIRED');
    });

    test('a removed node without data is brought back by join', async () => {
      const [, follower] = leaderAndFollower(await lab.status());
      await (await admin()).raft.removePeer(follower);
      await (await access.environment.agent(follower)).wipe();
      await succeeds('node join', follower);
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
    });

    test('a command is refused while another operation holds the lock', async () => {
      const lock = await OperationLock.acquire(access.environment.store, { operation: 'a test' });
      try {
        const refused = await quorate('node', 'step-down', lab.environment);
        expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-LOCKED') });
      } finally {
        await lock.release();
      }
    });
  });

  describe('a dead member', () => {
    test('is removed by a command, and the next deploy replaces it', async () => {
      const [, follower] = leaderAndFollower(await lab.status());
      await loseMachine(access, follower);
      const removed = await quorate('node', 'remove', lab.environment, follower, '--json');
      expect(json(removed)).toMatchObject({ removed: follower, quorum: 2, tolerance: 0 });
      const servers = await (await admin()).raft.configuration();
      expect(servers.map(({ node_id }) => node_id)).not.toContain(follower);
      await lab.deploy();
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
    });
  });
}
