import { expect, test } from 'vitest';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { OPEN_FILES, withNode } from '../../support/sick/faults.js';
import { activeOf } from '../../support/sick/ward.js';
import type { Scenario } from './scenario.js';

/** One of the faults of `long/sick/faults`, which Raft cannot see. */
export function sickServer(scenario: Scenario): void {
  test('a leader that accepts no connection gives way, and returns by itself', async () => {
    const { team } = scenario;
    const [report, { ca }] = await Promise.all([team.lab.status(), team.target()]);
    const leader = team.servers.find((server) => nodeOn(report, server).id === report.leader) as Server;
    const standbys = team.servers.filter((server) => server !== leader);
    await team.counting(standbys[0] as Server, async () => {
      await OPEN_FILES.cause(withNode(team.rig, leader.name));
      await expect.poll(() => activeOf(standbys, ca), { timeout: 60_000, interval: 500 }).toBeDefined();
      await team.expectHealthy();
    });
    const log = await team.run(leader, "journalctl --quiet -o cat -u 'quorate-*-agent.service'");
    expect(log).toMatch(/too many open files.*cannot serve, and is ended/);
  });
}
