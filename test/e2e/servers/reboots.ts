import { join } from 'node:path';
import { expect, test } from 'vitest';
import { bootsOf, rebootedSince } from '../../support/platforms/hosts/reboots.js';
import type { Scenario } from './scenario.js';

const LOG = '/var/tmp/patches';
/** Records what the node's packet filter was told: 1 while it takes no traffic. */
const PATCH = `cat /run/quorate-*/run/agent/aside >> ${LOG}; touch /run/reboot-required; echo "it's patched"`;

/** The monthly updates. */
export function reboots(scenario: Scenario): void {
  test('all servers are patched and rebooted with nothing lost, and an interrupted run repeats no reboot', async () => {
    const { team } = scenario;
    const asked: string[] = [];
    const words = ['reboot', 'prod', '--if-needed', '--run', PATCH, '--json'];
    const [program = '', ...args] = [...team.lab.wrapper, join(team.lab.dir, 'node_modules/.bin/quorate'), ...words];
    const before = await bootsOf(team);

    await team.counting(team.servers[0], async () => {
      const onLine = (line: string) => {
        const [, server] = /^waiting for (\S+) to boot$/.exec(line) ?? [];
        if (server && asked.push(server) === 2) process.kill(run.pid, 'SIGINT');
      };
      const run = team.lab.start(program, args, { onLine });
      const interrupted = await run.ended;
      expect(interrupted.text).toContain(`${asked[0]}: it's patched`);
      expect(interrupted.text).toContain('interrupted by SIGINT');
      await expect
        .poll(() => rebootedSince(team, before), { timeout: 300_000, interval: 1_000 })
        .toEqual(asked.toSorted());
      const between = await bootsOf(team);
      const last = team.servers.find(({ address }) => !asked.includes(address))?.address;

      const { exitCode, stdout, text } = await team.lab.quorate(words);
      expect(exitCode, text).toBe(0);
      expect(await rebootedSince(team, between)).toEqual([last]);
      const report = JSON.parse(stdout);
      expect(report).toMatchObject({
        servers: [asked[1], last].map((server) => ({ server, rebooted: true })),
        writes: { lost: 0, problem: null, gap_ms: expect.any(Number) },
      });
      // An unplanned election can take the place of the step-down.
      expect(report.leadership_moves).toBeLessThanOrEqual(1);
      process.stdout.write(`${text}\n`);
    });
    expect(await team.onAll(`cat ${LOG}; rm ${LOG}`)).toEqual(['1', '1', '1']);
    await team.expectHealthy();
  });
}
