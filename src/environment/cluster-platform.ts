import type { AgentClient } from '../channel/index.js';
import { type ClusterPlatform, type MachineView, OpStateStore, readSpec, saveLastCopies } from '../cluster/index.js';
import { serialized, waitUntil } from '../lib/index.js';
import { onCode, slownessOf } from '../schema/index.js';
import type { Environment } from './environment.js';
import { sealTokenFor } from './seal-server.js';
import { copiesOf } from './snapshot-copies.js';

/** Gives the cluster code access to the environment's machines, load balancer and transit seal. */
export function clusterPlatform(environment: Environment, slowness?: number): ClusterPlatform {
  return {
    machines: async () => {
      const client = await environment.platformClient();
      const members = (await client.machines()).filter(({ role }) => role === 'member');
      return await Promise.all(
        members.map(async (machine): Promise<MachineView> => {
          const [state, refusal] = [await client.state(machine.id), client.refusal?.(machine.id)];
          return { ...machine, state, ...(refusal && { refusal }) };
        }),
      );
    },
    agent: (id) => environment.agent(id, slowness),
    targets: async () => (await environment.platformClient()).targets(),
    sealToken: (id) => sealTokenFor(environment, id),
    snapshotStorage: async (clusterId) => {
      // Amazon slows large transfers through an Instance Connect endpoint down. The SSH session to a host is as fast as any.
      const { dialEngine, hosting } = await environment.platformClient();
      if (dialEngine === null || hosting) return null;
      const storage = (await readSpec(environment.store))?.snapshots?.storage ?? null;
      return storage && copiesOf(environment, storage, clusterId);
    },
    takeRedirects: async (id, from) => (await environment.platformClient()).hosting?.takeRedirects(id, from),
    sweep: async (id) => {
      await drain(environment, id);
      await (await environment.platformClient()).sweep(id);
    },
  };
}

/** How long a machine that does not answer is asked again: a busy one misses probes. */
const PATIENCE = { deadlineMs: 20_000, intervalMs: 500 };

interface DrainOptions {
  readonly signal?: AbortSignal;
  readonly progress?: (line: string) => void;
}

/**
 * Saves what exists only on this machine before it is destroyed: stops its engine and ships the rest of its audit log,
 * and copies its snapshots to object storage or to the members (law 18). Does nothing for a machine that is not
 * running: what it had not shipped or replicated is lost with its disk.
 *
 * @throws QuorateError `QRT-AUDIT-UNSHIPPED`, `QRT-SNAPSHOT-STORAGE` or `QRT-SNAPSHOT-LAST-COPY`
 */
export async function drain(environment: Environment, machineId: string, options: DrainOptions = {}): Promise<void> {
  const spec = await readSpec(environment.store);
  if (!spec) return;
  const [ships, copies] = [spec.audit !== null, spec.snapshots?.storage != null];
  const listed = (await (await environment.platformClient()).machines()).find(({ id }) => id === machineId);
  if (!(ships || copies || listed?.ownDisk)) return;
  if (!(await isRunning(environment, machineId, listed?.claimed === true, options))) return;
  const agent = await metAgent(environment, machineId);
  if (agent === null) return;
  if (ships) {
    await agent.leave();
    await agent.drainAudit();
  }
  if (copies) return await agent.drainSnapshots();
  if (!listed?.ownDisk) return;
  const { name, store, snapshots } = environment;
  const access = { store, snapshots, platform: clusterPlatform(environment, slownessOf(spec.settings)) };
  // Terraform destroys machines in parallel, and they have the same snapshots.
  await serialized(`snapshots of ${name}`, () => saveLastCopies(access, spec, listed, { ...PATIENCE, ...options }));
}

/** @param isEnrolled only such a machine can have anything that is worth waiting for */
async function isRunning(
  environment: Environment,
  id: string,
  isEnrolled: boolean,
  { signal }: DrainOptions,
): Promise<boolean> {
  const client = await environment.platformClient();
  const isExpected = isEnrolled && !(await new OpStateStore(environment.store).read()).declaredLost.includes(id);
  const probe = async () => {
    const state = await client.state(id);
    return state === 'unknown' && isExpected ? undefined : state === 'running';
  };
  return (await waitUntil(probe, { ...PATIENCE, signal })) === true;
}

/** Null when no deploy has recorded the machine's host key yet: nothing was sent to it, so its engine has never run. */
async function metAgent(environment: Environment, machineId: string): Promise<AgentClient | null> {
  return await environment.agent(machineId).catch(onCode(null, 'QRT-NOT-MET'));
}
