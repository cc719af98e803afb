import { leaderOf, membersOf } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { lookAtCluster, withCluster } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import { freeBytes, type Storage, wholeLog } from './gain.js';

/** The engine counts its free pages every 30 s, for the first time 30 s after its start. */
const COUNTED_MS = 35_000;
const INTERVAL_MS = 2_000;

/** How large the data files of all nodes are, who leads, and what its log is like; undefined before the first deploy. */
export async function readFiles(environment: Environment): Promise<Omit<Storage, 'free'> | undefined> {
  const seen = await lookAtCluster(environment);
  if (!seen) return undefined;
  const files = membersOf(seen.spec).map(({ machine_id: node, slot }) => {
    const status = seen.look.nodes.find(({ machine }) => machine.id === node)?.status;
    return { node, slot, bytes: status?.data_bytes ?? null };
  });
  const leader = leaderOf(seen.look);
  const entries = leader?.status?.engine.applied_index ?? null;
  return {
    files,
    leader: leader?.machine.id ?? null,
    isLogWhole: entries !== null && entries <= wholeLog(seen.spec.engine),
  };
}

/** Bytes in the leader's data file that hold nothing any more; null when its engine does not tell in half a minute. */
export async function readFree(environment: Environment): Promise<number | null> {
  const seen = await lookAtCluster(environment);
  const leader = seen && leaderOf(seen.look);
  if (!leader) return null;
  return await withCluster(environment, seen.spec, async ({ logins }) => {
    const look = async () => {
      const engine = await logins.as('observer', leader.machine.address);
      return freeBytes(await engine.system.metrics()) ?? undefined;
    };
    return (await waitUntil(look, { deadlineMs: COUNTED_MS, intervalMs: INTERVAL_MS })) ?? null;
  }).catch(() => null);
}
