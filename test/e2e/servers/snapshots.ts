import { expect, test } from 'vitest';
import { backdate, expectReplicated, snapshotsOf } from '../../support/platforms/hosts/inventory.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import type { Scenario } from './scenario.js';

/** The snapshots that the rest of the scenario must not lose. */
export function snapshots(scenario: Scenario): void {
  test('scheduled and manual snapshots reach every server', async () => {
    const { team, timeout } = scenario;
    const kinds = async () => (await snapshotsOf(team)).map(({ kind }) => kind);
    await expect.poll(kinds, { timeout: timeout / 10, interval: 1_000 }).toContain('scheduled');
    await team.succeeds(team.lab, 'snapshot take');
    await expectReplicated(team);
  });

  test("so does yesterday's, which only the leader has", async () => {
    const { team } = scenario;
    const status = await team.lab.status();
    scenario.formerLeader = team.servers.find((server) => nodeOn(status, server).id === status.leader) as Server;
    const manual = (await snapshotsOf(team)).findLast(({ kind }) => kind === 'manual');
    scenario.oldest = await backdate(team, scenario.formerLeader, manual?.id ?? '');
    await expectReplicated(team);
    expect((await snapshotsOf(team))[0]?.id).toBe(scenario.oldest);
  });
}
