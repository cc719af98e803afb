import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Scenario } from './scenario.js';

/** What the team does so that it could recover from the loss of a workstation, the store, or all servers. */
export function recovery(scenario: Scenario): void {
  test('the colleague sees the recovery risks go when the holder verifies a backup', async () => {
    const { team } = scenario;
    const { lab, colleague } = team;
    const risks = async () => {
      const { recovery } = JSON.parse(await team.succeeds(colleague, 'status', '--json'));
      return recovery.risks.map(({ id }: { id: string }) => id).sort();
    };
    expect(await risks()).toEqual(['backup-not-verified', 'no-snapshot-copy', 'shares-not-exported', 'single-holder']);

    await team.succeeds(lab, 'keys export', '--to', join(lab.home, 'shares'));
    await team.succeeds(lab, 'snapshot pull', 'latest', '--to', join(lab.home, 'snapshots'));
    const verify = '"$0" keys decrypt --file ~/shares/*.pgp | "$0" keys verify prod --snapshot ~/snapshots/*.snap';
    expect((await lab.run('sh', ['-ec', verify, 'node_modules/.bin/quorate'])).text).toContain('verified: ');
    expect(await risks()).toEqual(['single-holder']);
  });
}
