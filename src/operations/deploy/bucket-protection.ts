import { isDeepStrictEqual } from 'node:util';
import { type ClusterSpec, membersOf } from '../../cluster/index.js';
import { storageCredentials } from '../../custody/index.js';
import type { Environment } from '../../environment/index.js';
import {
  type BucketProbeReply,
  type BucketProbeRequest,
  daysKept,
  isService,
  QuorateError,
  reasonOf,
  runOptions,
  type SnapshotStorage,
} from '../../schema/index.js';
import { assertProtected } from './bucket-faults.js';

/** Repairs and restores never wait for the storage of backups. */
export function skipsStorageChecks({ name }: Pick<Environment, 'name'>): boolean {
  const { repairOnly, restoring } = runOptions(process.env);
  return repairOnly || restoring === name || isService(process.env);
}

/**
 * Has a node verify that its credentials cannot destroy the backups in the bucket of `copyTo`. An outage of the bucket
 * stops only a deploy that changes where or how long copies are kept.
 *
 * @param deployed the cluster as it was deployed last
 * @returns false if no agent can probe a bucket yet: those of earlier versions cannot
 * @throws QuorateError `QRT-BUCKET-UNPROTECTED`, `QRT-SNAPSHOT-STORAGE`
 */
export async function verifyBucket(
  environment: Environment,
  spec: ClusterSpec,
  deployed: ClusterSpec | null,
  progress: (line: string) => void,
): Promise<boolean> {
  const { snapshots } = spec;
  if (skipsStorageChecks(environment)) return true;
  if (!snapshots?.storage || !isUsersBucket(snapshots.storage, environment.name)) return true;
  const { storage, keep } = snapshots;
  const credentials = await storageCredentials(environment.working, storage);
  const request = { storage, days: Math.ceil(daysKept(keep)), ...(credentials && { credentials }) };
  const reply = await askNodes(environment, spec, request, progress);
  if (reply === null) return false;
  const isUnchanged = isDeepStrictEqual([storage, keep], [deployed?.snapshots?.storage, deployed?.snapshots?.keep]);
  if ('cause' in reply && reply.cause === 'outage' && isUnchanged)
    progress(`the bucket ${storage.bucket} is unavailable, so its protection was not verified: ${reply.failure}`);
  else assertProtected(request, reply);
  return true;
}

/** As {@link verifyBucket}, once the stack's own nodes are running. @throws QuorateError also if none of them answers */
export async function assertBucketVerified(...what: Parameters<typeof verifyBucket>): Promise<void> {
  if (await verifyBucket(...what)) return;
  throw new QuorateError(
    'QRT-SNAPSHOT-STORAGE',
    'no node could verify that the bucket protects the backups',
    `The cluster is deployed. Check its nodes with \`quorate status ${what[0].name}\`, and deploy again.`,
  );
}

/** Terraform keeps the settings of the storage that a platform creates, and the role with which nodes use it. */
function isUsersBucket(storage: SnapshotStorage, environment: string): boolean {
  const { bucket, service, endpoint, prefix, kms_key_id, credentials_id, credentials_file } = storage;
  if (bucket === undefined || service !== undefined) return false;
  const hasOurName = bucket.replace(/-\d{12}$/, '-ACCOUNT') === `quorate-${environment}-snapshots-ACCOUNT`;
  const hasOurSettings = endpoint === null && prefix === '' && kms_key_id !== null;
  const usesRole = credentials_id === undefined && credentials_file === null;
  return !(hasOurName && hasOurSettings && usesRole);
}

/** The reply of the first node that can probe. Only the stack's own members count: an old one may have other credentials. */
async function askNodes(
  environment: Environment,
  spec: ClusterSpec,
  request: BucketProbeRequest,
  progress: (line: string) => void,
): Promise<BucketProbeReply | null> {
  const machines = await (await environment.platformClient()).machines();
  const started = machines.filter(({ waits }) => !waits).map(({ id }) => id);
  for (const { machine_id: id } of membersOf(spec).filter(({ machine_id }) => started.includes(machine_id))) {
    try {
      const reply = await (await environment.agent(id)).probeBucket(request);
      if (reply !== null) return reply;
    } catch (error) {
      progress(`${id} could not check the bucket of the backups: ${reasonOf(error)}`);
    }
  }
  return null;
}
