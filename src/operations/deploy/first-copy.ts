// A new backup server counts as set up once the nodes have logged in to it, and it has a copy of a snapshot.
import { isDeepStrictEqual } from 'node:util';
import {
  type ClusterAccess,
  type ClusterSpec,
  holdersAmong,
  membersOf,
  type SnapshotDisk,
  snapshotDisks,
  Transfers,
} from '../../cluster/index.js';
import { type Environment, withCluster, withCopies } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import { hasCode, isService, QuorateError, type RemoteDir, reasonOf, runOptions } from '../../schema/index.js';

/** A new leader takes a snapshot within seconds. */
const SNAPSHOT_MS = 120_000;

interface Call {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/**
 * Has every member log in to a server that is new in the stack, and store the copies that are missing there. Repairs,
 * restores and takeovers never wait for that. A bucket has its own probe.
 *
 * @param deployed the cluster as it was deployed last
 * @throws QuorateError `QRT-SNAPSHOT-STORAGE`
 */
export async function assertFirstCopy(
  environment: Environment,
  spec: ClusterSpec,
  deployed: ClusterSpec | null,
  call: Call,
): Promise<void> {
  const { repairOnly, restoring, inPlace } = runOptions(process.env);
  if (repairOnly || inPlace || restoring === environment.name || isService(process.env)) return;
  if (spec.standby_of !== null) return;
  const storage = spec.snapshots?.storage;
  if (!storage?.sftp || isDeepStrictEqual(storage, deployed?.snapshots?.storage)) return;
  const server = storage.sftp;
  await withCluster(environment, spec, async ({ platform }) => {
    for (const { agent, machine } of await disksWithSnapshot(environment, platform, spec, call)) {
      call.progress(`${machine.id} stores copies of snapshots on ${server.host}`);
      try {
        await agent.drainSnapshots();
      } catch (error) {
        // A node's answer has a time limit, which the copies of many large snapshots exceed. The leader makes the rest.
        if (!hasCode(error, 'QRT-SNAPSHOT-STORAGE') && (await hasCopy(environment, spec))) return;
        throw noCopy(machine.id, server, error);
      }
    }
  });
}

/** The members' own disks, which all get the newest snapshot: a node without one would have no reason to log in. */
async function disksWithSnapshot(
  environment: Environment,
  platform: ClusterAccess['platform'],
  spec: ClusterSpec,
  { signal }: Call,
) {
  const members = membersOf(spec).map(({ machine_id }) => machine_id);
  const read = async (): Promise<readonly SnapshotDisk[] | undefined> => {
    const { disks } = await snapshotDisks(platform, ({ id }) => members.includes(id));
    return disks.length === 0 || disks.some(({ snapshots }) => snapshots.size > 0) ? disks : undefined;
  };
  const disks = await waitUntil(read, { deadlineMs: SNAPSHOT_MS, intervalMs: 250, signal });
  if (!disks) {
    const fix = `The cluster is deployed. \`quorate status ${environment.name}\` shows the cause. Correct it, and deploy again.`;
    throw new QuorateError('QRT-SNAPSHOT-STORAGE', 'the leader has taken no snapshot that it could copy', fix);
  }
  const [newest] = disks.flatMap(({ snapshots }) => [...snapshots.values()]);
  if (!newest) return [];
  await new Transfers(disks, environment.snapshots, signal).copy(newest, disks);
  return holdersAmong(disks, newest.id);
}

function hasCopy(environment: Environment, spec: ClusterSpec): Promise<boolean> {
  return withCopies(environment, spec, async (copies) => (await copies.list()).length > 0).catch(() => false);
}

function noCopy(node: string, { host, port, user }: RemoteDir, cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-SNAPSHOT-STORAGE',
    `${node} could not store a copy of a snapshot on ${host}: ${reasonOf(cause)}`,
    `The cluster is deployed, but has no backups there. Every node must reach port ${port} of ${host}, whose SSH server must let ${user} log in with a key and use SFTP; its log has the reason for a refusal. Then deploy again.`,
    { cause },
  );
}
