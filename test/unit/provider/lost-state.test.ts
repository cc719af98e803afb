import { afterEach, describe, expect, test, vi } from 'vitest';
import { NO_OP_STATE, OpStateStore, writeSpec } from '../../../src/cluster/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { HostsClient } from '../../../src/platforms/hosts/client.js';
import { writeSite } from '../../../src/platforms/index.js';
import { MachineRegistry } from '../../../src/platforms/machine-registry.js';
import { Deployment } from '../../../src/provider/deployment.js';
import { UNKNOWN } from '../../../src/provider/protocol/index.js';
import { member } from '../../../src/provider/resources/member.js';
import { quorateMember } from '../../../src/schema/resources/index.js';
import { emptyProject } from '../../support/cli/project.js';
import { spec } from '../../support/cluster/spec/example.js';
import { called } from '../../support/provider/resources/harness.js';

const VOTER = { id: 'a-00000001', address: '127.64.205.1:8210' };
const OF_FAILED_DEPLOY = { id: 'a-00000002', address: '127.64.205.1:8220' };
const MACHINE = { slot: 'a', zone: 'one', image: `sha256:${'1'.repeat(64)}` };

afterEach(() => void vi.restoreAllMocks());

/** Plans a member on a new machine. @param inState the machines that Terraform has read from its state so far */
async function diagnosticsOfPlan(inState: readonly string[], { claimed } = { claimed: true }) {
  const dir = await emptyProject();
  const { store } = openEnvironment(dir, 'test');
  await writeSpec(store, spec([VOTER.id]));
  await writeSite(store, { type: 'hosts' });
  const recorded = { ...MACHINE, instance: '127.64.205.1', host_key: '', pinned_at: '', released: false };
  await new MachineRegistry(store).add({ ...recorded, ...VOTER, claimed });
  await new MachineRegistry(store).add({ ...recorded, ...OF_FAILED_DEPLOY, claimed: true });
  await new OpStateStore(store).write({ ...NO_OP_STATE, established: [VOTER.id] });
  vi.spyOn(HostsClient.prototype, 'state').mockResolvedValue('running');
  const deployment = new Deployment(dir, dir);
  for (const id of inState) deployment.run.stored.add(id);
  const config = { ...MACHINE, environment: 'test', machine_id: UNKNOWN, address: UNKNOWN, version: '1.21.1' };
  return (await called(quorateMember, member, dir).plan(null, config, deployment)).diagnostics;
}

describe('a new machine for the slot of a voter', () => {
  test('is refused if the state has no machine of that slot', async () => {
    expect(await diagnosticsOfPlan(['b-00000001'])).toMatchObject([
      { summary: expect.stringMatching(`QRT-STATE-OUTDATED.*${VOTER.id}`) },
    ]);
  });

  test('is planned if the state has the voter', async () => {
    expect(await diagnosticsOfPlan([VOTER.id])).toEqual([]);
  });

  test('is planned after a failed deploy, before Terraform has read the deposed voter', async () => {
    expect(await diagnosticsOfPlan([OF_FAILED_DEPLOY.id])).toEqual([]);
  });

  test('is planned if a recovery has reinstated the voter, which no state has', async () => {
    expect(await diagnosticsOfPlan([], { claimed: false })).toEqual([]);
  });
});
