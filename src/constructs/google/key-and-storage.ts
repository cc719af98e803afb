// What must outlast every machine: the seal key, and the copies of snapshots.
import type { TerraformResource } from 'cdktf';
import { daysKept } from '../../schema/index.js';
import { idOf } from '../cloud/blocks.js';
import { platformStorage } from '../object-storage.js';
import type { Placement } from '../placement.js';
import type { Snapshots } from '../snapshots.js';
import type { Project } from './network.js';
import type { GooglePlatformProps } from './props.js';

const KEY = 'seal';
const DAY = 86_400;

/** Where it is, and who uses it. */
interface Keeping extends Project, Pick<GooglePlatformProps, 'project' | 'region'> {
  readonly name: string;
  /** The service account that uses it. */
  readonly user: TerraformResource;
  readonly isProtected: boolean;
}

/** Google's name of the seal key in this key ring. */
export function keyNameOf({ project, region }: Pick<Keeping, 'project' | 'region'>, ring: string): string {
  return `projects/${project}/locations/${region}/keyRings/${ring}/cryptoKeys/${KEY}`;
}

/** A key of Cloud KMS that only the engines may use. It is rotated every year, and can be restored for 30 days. */
export function sealKeyOf({ blocks, labels, project, region, name, user, isProtected }: Keeping): {
  readonly seal: Placement['seal'];
  readonly made: TerraformResource[];
} {
  const key_ring = idOf(blocks.resource('kms_key_ring', 'seal', { name, location: region }));
  const periods = { rotation_period: `${365 * DAY}s`, destroy_scheduled_duration: `${30 * DAY}s` };
  const key = blocks.resource(
    'kms_crypto_key',
    'seal',
    { name: KEY, key_ring, labels, ...periods },
    { lifecycle: { preventDestroy: isProtected } },
  );
  const member = `serviceAccount:${user.getStringAttribute('email')}`;
  // The engine reads the key's description when it starts, which the first role does not allow.
  const made = Object.entries({ use: 'cryptoKeyEncrypterDecrypter', read: 'viewer' }).map(([id, role]) =>
    blocks.resource('kms_crypto_key_iam_member', id, {
      crypto_key_id: idOf(key),
      role: `roles/cloudkms.${role}`,
      member,
    }),
  );
  return { seal: { type: 'gcpckms', options: { project, region, key_ring: name, crypto_key: KEY } }, made };
}

/** A bucket in which nodes can neither delete nor replace anything. */
export function snapshotStorageOf(
  { blocks, labels, project, region, name, user, isProtected }: Keeping,
  { retention }: Snapshots,
  lockDays: number,
) {
  const bucket = blocks.resource(
    'storage_bucket',
    'snapshots',
    {
      ...{ name, project, location: region.toUpperCase(), labels, force_destroy: !isProtected },
      ...{ uniform_bucket_level_access: true, public_access_prevention: 'enforced' },
      soft_delete_policy: { retention_duration_seconds: 14 * DAY },
      // A lifecycle rule knows only an object's age, so all copies are kept as long as the longest retention requires.
      lifecycle_rule: { action: { type: 'Delete' }, condition: { age: Math.ceil(daysKept(retention)) } },
      ...(lockDays > 0 && { retention_policy: { retention_period: String(lockDays * DAY), is_locked: true } }),
    },
    { lifecycle: { preventDestroy: isProtected } },
  );
  const member = `serviceAccount:${user.getStringAttribute('email')}`;
  const made = Object.entries({ write: 'objectCreator', read: 'objectViewer' }).map(([id, role]) =>
    blocks.resource('storage_bucket_iam_member', id, {
      bucket: bucket.getStringAttribute('name'),
      role: `roles/storage.${role}`,
      member,
    }),
  );
  const storage = platformStorage({ service: 'google', endpoint: 'https://storage.googleapis.com', bucket: name });
  return { storage, made };
}

/** Keeps Terraform from destroying the key of an earlier deploy, when the stack has none. */
export function protectFormerKey({ blocks }: Project): void {
  blocks.placeholder('kms_crypto_key', 'seal', ['name', 'key_ring']);
}

/** Keeps Terraform from destroying the snapshot bucket of an earlier deploy, when the stack has none. */
export function protectFormerStorage({ blocks }: Project): void {
  blocks.placeholder('storage_bucket', 'snapshots', ['name', 'location']);
}
