import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { breakOff } from '../../support/crash/break-off.js';
import type { Evidence } from '../../support/crash/evidence.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { freezeEngine } from '../../support/labs/machines.js';
import { NumberedWrites } from '../../support/labs/numbered-writes.js';
import { until } from '../../support/until.js';

const OPENBAO = { QUORATE_LAB_ENGINE: 'openbao@2.7.2' };
const ELECTION_MS = 5_000;
const CRASHES_MS = 120_000;

describe('OpenBao wins an election while three nodes of each engine vote', () => {
  let lab: Lab;
  let access: LabAccess;

  beforeAll(async () => {
    lab = Lab.create({ label: 'early' });
    access = new LabAccess(lab);
    await lab.deploy({ QUORATE_LAB_ENGINE: 'vault@1.21.4' });
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  /** A leader hands over to the voter with the longest log, so the standbys of Vault miss some writes. */
  async function electOpenBao(vault: readonly string[], writes: NumberedWrites): Promise<void> {
    const { nodes, leader } = await lab.status();
    const active = await access.admin(nodes.find(({ id }) => id === leader)?.address ?? '');
    const [one = '', other = ''] = vault.filter((id) => id !== leader);
    await freezeEngine(access, one, () =>
      freezeEngine(access, other, async () => {
        const goal = writes.acknowledged.length + 3;
        await until('writes are acknowledged', async () => writes.acknowledged.length >= goal || { not: 'yet' });
        await active.stepDown();
        await delay(ELECTION_MS);
      }),
    );
    await until(
      'all nodes of Vault have crashed',
      async () => {
        const { text } = await lab.quorate(['logs', lab.environment, '-n', '5000']);
        const crashes = text.split('\n').filter((line) => line.includes('panic: failed to store data'));
        return vault.every((id) => crashes.some((line) => line.startsWith(id))) || { not: crashes };
      },
      CRASHES_MS,
    );
  }

  test('the deploy names the recovery, after which it completes the migration', { timeout: 1_500_000 }, async () => {
    const before = await lab.status();
    await access.prepareMount(await access.balancer());
    const reached = (seen: Evidence) => seen.journal().some((line) => line.startsWith('started withdraw'));
    await breakOff(lab, { name: 'withdraw', reached }, 'SIGKILL', { variables: OPENBAO });
    const writes = new NumberedWrites(access, await access.balancer(), 200);
    const vault = before.nodes.map(({ id }) => id);
    await electOpenBao(vault, writes).finally(() => writes.stop());

    const recovery = ['recover', 'quorum', lab.environment, '--lost', ...vault];
    const stopped = await lab.tryDeploy({ variables: OPENBAO });
    expect(stopped.text).toContain('QRT-NO-LEADER');
    expect(stopped.text).toContain(`npx quorate ${recovery.join(' ')}`);

    const recovered = await lab.quorate([...recovery, '--yes', '--accept-loss']);
    expect(recovered.exitCode, recovered.text).toBe(0);
    await lab.deploy(OPENBAO);
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    expect(after.nodes.map(({ version }) => version)).toEqual(['2.7.2', '2.7.2', '2.7.2']);
    expect(await writes.lost()).toEqual([]);
  });
});
