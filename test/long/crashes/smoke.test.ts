import { afterAll, expect, it, vi } from 'vitest';
import { breakOff } from '../../support/crash/break-off.js';
import { Evidence } from '../../support/crash/evidence.js';
import { moment } from '../../support/crash/moments.js';
import { expectVerified } from '../../support/crash/verified.js';
import { Lab } from '../../support/labs/lab.js';

vi.setConfig({ testTimeout: 600_000 });

const lab = Lab.create({ label: 'crash' });
const evidence = new Evidence(lab);
afterAll(() => lab.remove());

/** Interrupts several deploys of one environment: each one goes on where the one before it stopped. */
it('ends in one verified cluster after six interrupted deploys', async () => {
  await breakOff(lab, moment('a machine was spawned and its create has not replied'), 'SIGKILL');
  const spawned = evidence.machines();
  await breakOff(lab, moment('the agent replied and the operator did not store it'), 'SIGKILL');
  expect(evidence.machines()).toEqual(expect.arrayContaining(spawned));
  expect(evidence.custody()).toBe('intent');
  await breakOff(lab, moment('the reply is kept and no cluster confirmed'), 'SIGKILL');
  const kept = evidence.entry();
  await breakOff(lab, moment('the cluster is confirmed and its root token not revoked'), 'SIGKILL');
  await breakOff(lab, moment('the others are joining'), 'Ctrl-C');
  await breakOff(lab, moment('nodes are admitted and the operation has not ended'), 'Ctrl-C');
  // The state has the machines, so that nothing of it was lost.
  expect((await lab.cdktfDeploy()).text).not.toContain('does not know the cluster');
  const id = await expectVerified(lab);
  expect(evidence.entry()).toMatchObject({ operation: kept?.operation, cluster_id: id });
});
