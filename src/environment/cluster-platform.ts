import type { AgentClient } from '../channel/index.js';
import { type ClusterPlatform, type MachineView, readSpec } from '../cluster/index.js';
import { onCode } from '../schema/index.js';
import type { Environment } from './environment.js';
import { sealTokenFor } from './seal-server.js';
import { copiesOf } from './snapshot-copies.js';

/** Gives the cluster code access to the environment's machines, load balancer and transit seal. */
export function clusterPlatform(environment: Environment, slowness?: number): ClusterPlatform {
  return {
    machines: async () => {
      const site = await environment.site();
      const members = (await site.machines()).filter(({ role }) => role === 'member');
      return await Promise.all(
        members.map(async (machine): Promise<MachineView> => {
          const [state, refusal] = [await site.state(machine.id), site.refusal?.(machine.id)];
          return { ...machine, state, ...(refusal && { refusal }) };
        }),
      );
    },
    agent: (id) => environment.agent(id, slowness),
    targets: async () => (await environment.site()).targets(),
    sealToken: (id) => sealTokenFor(environment, id),
    snapshotStorage: async (clusterId) => {
      // Amazon slows large transfers through an Instance Connect endpoint down. The SSH session to a host is as fast as any.
      const { dialEngine, hosting } = await environment.site();
      if (dialEngine === null || hosting) return null;
      const storage = (await readSpec(environment.store))?.snapshots?.storage ?? null;
      return storage && copiesOf(environment, storage, clusterId);
    },
    sweep: async (id) => {
      await drain(environment, id);
      await (await environment.site()).sweep(id);
    },
  };
}

/**
 * Saves what exists only on this machine before it is destroyed: stops its engine and ships the rest of its audit log,
 * and copies snapshots that have no copy yet. Does nothing where the stack ships neither, or when the machine is not
 * running: what it had not shipped is then lost with its disk.
 *
 * @throws QuorateError `QRT-AUDIT-UNSHIPPED` or `QRT-SNAPSHOT-STORAGE`
 */
export async function drain(environment: Environment, machineId: string): Promise<void> {
  const spec = await readSpec(environment.store);
  const [ships, copies] = [spec?.audit != null, spec?.snapshots?.storage != null];
  if (!(ships || copies) || (await (await environment.site()).state(machineId)) !== 'running') return;
  const agent = await metAgent(environment, machineId);
  if (agent === null) return;
  if (ships) {
    await agent.leave();
    await agent.drainAudit();
  }
  if (copies) await agent.drainSnapshots();
}

/** Null when no deploy has recorded the machine's host key yet: nothing was sent to it, so its engine has never run. */
async function metAgent(environment: Environment, machineId: string): Promise<AgentClient | null> {
  return await environment.agent(machineId).catch(onCode(null, 'QRT-NOT-MET'));
}
