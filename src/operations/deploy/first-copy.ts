// A new backup server counts as set up once the nodes have logged in to it, and it has a copy of a snapshot.
import { isDeepStrictEqual } from 'node:util';
import {
  type ClusterAccess,
  type ClusterSpec,
  manifestsOn,
  membersOf,
  OpStateStore,
  type SnapshotDisk,
  snapshotDisks,
  Transfers,
} from '../../cluster/index.js';
import { type Environment, withCluster, withCopies } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import { hasCode, OUTSIDE, QuorateError, type RemoteDir, reasonOf } from '../../schema/index.js';
import { newestFirst } from '../../snapshots/index.js';
import { skipsStorageChecks } from './bucket-protection.js';

/** A new leader takes a snapshot within seconds. */
const SNAPSHOT_MS = 120_000;

interface Call {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/**
 * Has every member log in to a server that is new to the cluster, and store the copies that are missing there. A bucket
 * has its own probe.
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
  const server = spec.snapshots?.storage?.sftp;
  if (!server || spec.standby_of !== null || skipsStorageChecks(environment)) return;
  const { inPlace } = await new OpStateStore(environment.store).read();
  if (!isNewStorage(spec, deployed, inPlace !== undefined)) return;
  await withCluster(environment, spec, async (access) => {
    for (const { agent, machine } of await disksWithSnapshot(access, spec, call)) {
      call.progress(`${machine.id} stores copies of snapshots on ${server.host}`);
      try {
        await agent.drainSnapshots();
      } catch (error) {
        // A node's answer has a time limit, which the copies of many large snapshots exceed. The leader makes the rest.
        if (hasCode(error, 'QRT-SNAPSHOT-STORAGE') || !(await hasCopy(environment, spec)))
          throw noCopy(machine.id, server, error);
        call.progress(`${server.host} has a copy, but ${machine.id} has not confirmed its own: ${reasonOf(error)}`);
      }
    }
  });
}

/** A takeover's nodes are deployed with their storage, but have no data to copy before its last deploy. */
export function isNewStorage(spec: ClusterSpec, deployed: ClusterSpec | null, isTakenOver: boolean): boolean {
  if (!deployed || !isDeepStrictEqual(spec.snapshots?.storage, deployed.snapshots?.storage)) return true;
  return isTakenOver && deployed.standby_of === OUTSIDE;
}

/**
 * The members' own disks, which all get the newest snapshot: a node without one would have no reason to log in.
 *
 * @throws QuorateError `QRT-SNAPSHOT-STORAGE` for a member that does not answer, or is left without any
 */
export async function disksWithSnapshot(
  { platform, snapshots: workstation }: Pick<ClusterAccess, 'platform' | 'snapshots'>,
  spec: ClusterSpec,
  { signal }: Pick<Call, 'signal'>,
): Promise<readonly SnapshotDisk[]> {
  const members = membersOf(spec).map(({ machine_id }) => machine_id);
  const fix = `The cluster is deployed. \`quorate status ${spec.environment}\` shows the cause. Correct it, and deploy again.`;
  const untested = (why: string) =>
    new QuorateError('QRT-SNAPSHOT-STORAGE', `the backup server is untested: ${why}`, fix);
  const read = async () => {
    const found = await snapshotDisks(platform, ({ id }) => members.includes(id));
    const isAwaited = found.silent.length === 0 && found.disks.length > 0 && manifestsOn(found.disks).length === 0;
    return isAwaited ? undefined : found;
  };
  const found = await waitUntil(read, { deadlineMs: SNAPSHOT_MS, intervalMs: 250, signal });
  if (!found) throw untested('the leader has taken no snapshot that it could copy');
  const { disks, silent } = found;
  if (silent.length > 0) throw untested(`the agent of ${silent.join(', ')} does not answer`);
  const [newest] = newestFirst(manifestsOn(disks));
  if (!newest) return [];
  const errors = await new Transfers(disks, workstation, signal).copy(newest, disks);
  const without = disks.filter(({ snapshots }) => snapshots.size === 0).map(({ machine }) => machine.id);
  if (without.length > 0) throw untested(`${without.join(', ')} could not receive a snapshot: ${reasonOf(errors[0])}`);
  return disks;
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
