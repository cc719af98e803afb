import { expect, test } from 'vitest';
import type { Scenario } from './scenario.js';

/** What the team does so that it could recover from the loss of a workstation, the store, or all servers. */
export function recovery(scenario: Scenario): void {
  test('the colleague sees the recovery risks go when the holder verifies a backup', async () => {
    const { team } = scenario;
    const { colleague } = team;
    const risks = async () => {
      const { recovery } = JSON.parse(await team.succeeds(colleague, 'status', '--json'));
      return recovery.risks.map(({ id }: { id: string }) => id).sort();
    };
    expect(await risks()).toEqual(['backup-not-verified', 'single-holder']);

    await team.verifyBackup();
    expect(await risks()).toEqual(['single-holder']);
  });
}
