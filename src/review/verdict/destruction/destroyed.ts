import { holdsMounts } from '../../../schema/index.js';
import type { Holding } from '../../changes/holdings.js';
import { hasEmptyNodes, holdingIn, outlivesResource, refusesDeletion } from '../../changes/protection.js';
import type { Reviewed } from '../../changes/resource-change.js';
import { type Fleet, type FleetItem, fleetItem, isMachine, isSealKey } from '../../fleet/index.js';
import type { Masker } from '../../mask/masker.js';
import { type SafeText, say } from '../../mask/safe-text.js';
import { field, isRecord, stringField } from '../../value/json.js';
import type { Draft } from '../draft.js';

const KEEP_MOUNT = say`Keep it in the stack; a sample needs samples: true. To delete its data, acknowledge this finding.`;

/** Findings for objects that are destroyed and cannot be recreated, with what would be lost. */
export function destroyedFindings(
  items: readonly Reviewed[],
  fleets: readonly Fleet[],
  isDestroy: boolean,
  masker: Masker,
): Draft[] {
  const created = new Map(items.filter(({ change }) => change.kind === 'create').map((item) => [nameIn(item), item]));
  return items.flatMap((item) => {
    const { raw, change } = item;
    if (change.kind === 'forget' || change.order === 'create-and-forget') return forgotten(item);
    if (change.kind !== 'delete' && change.kind !== 'replace') return [];
    if (outlivesResource(raw.change.before)) return forgotten(item);
    const detail = costOf(raw.type, raw.change.before);
    const title = titleOf(item);
    const where = { address: change.address, title, detail };
    const entry = fleetItem(raw);
    const clusters = fleets.find(({ environment }) => environment === entry?.environment)?.clusters ?? [];
    if (isSealKey(entry) && isFormerSeal(entry, clusters)) {
      const lost = say`the cluster was migrated to another seal, but snapshots from before that can no longer be restored`;
      return [{ ...where, code: 'QRV-DATA-DESTROYED', detail: lost }];
    }
    if (isSealKey(entry) && !isTornDown(entry, clusters, isDestroy)) {
      return [
        {
          ...where,
          code: 'QRV-SEAL-DESTROYED',
          fix: say`Keep the seal: restore its block under the same address. To leave it, migrate the seal first.`,
        },
      ];
    }
    const successor = change.kind === 'delete' ? created.get(nameIn(item)) : undefined;
    const moved = successor === undefined ? {} : { fix: movedBlock(item, successor, masker) };
    if (holdsMounts(raw.type)) return [{ ...where, code: 'QRV-PROTECTED-DESTROYED', fix: KEEP_MOUNT, ...moved }];
    // A machine of a cluster is released before it goes.
    const isHeld = field(raw.change.before, 'disable_api_termination') === true && !isMachine(raw);
    if (refusesDeletion(raw.change.before) || isHeld) {
      const fix = say`If it is meant: switch the protection off in a deploy of its own, then plan again.`;
      return [{ ...where, code: 'QRV-PROTECTED-DESTROYED', fix, ...moved }];
    }
    const holds = holdingIn(raw.type, raw.change.before) !== null || isSealKey(entry);
    return holds ? [{ ...where, code: 'QRV-DATA-DESTROYED', ...moved }] : [];
  });
}

/** Attributes with the name of an object that holds something. */
const NAMES = ['name', 'bucket', 'identifier', 'cluster_identifier', 'domain_name', 'service_name'];

/** Type and name of an object, before the change or after it; an object without a name has only its address. */
function nameIn({ raw: { type, change, address } }: Reviewed): string {
  const values = isRecord(change.before) ? change.before : change.after;
  const name = NAMES.map((key) => stringField(values, key)).find((text) => text !== undefined && text !== '');
  return name === undefined ? address : `${type} ${name}`;
}

/** An object with the same name is created in its place: the block was probably only renamed. */
function movedBlock(old: Reviewed, { change }: Reviewed, masker: Masker): SafeText {
  const [name = ''] = nameIn(old).split(' ').slice(1);
  return say`${masker.text(name)} is recreated as ${change.address}. If only its block was renamed, add a moved block from ${old.change.address} to ${change.address}, and nothing is destroyed.`;
}

function titleOf({ change }: Reviewed): SafeText {
  const what =
    change.kind === 'replace'
      ? say`${change.address} would be destroyed and recreated`
      : say`${change.address} would be destroyed`;
  return change.reason === null ? what : say`${what}: ${change.reason.text}`;
}

function forgotten({ change }: Reviewed): Draft[] {
  if (!change.protected) return [];
  return [
    {
      code: 'QRV-FORGOTTEN',
      address: change.address,
      title: say`Terraform forgets ${change.address}, which still exists`,
      detail: say`nobody will update, check or delete it any more`,
    },
  ];
}

/** True when the same plan destroys the whole cluster, and nothing protects it: then nobody needs its local seal. */
function isTornDown({ raw: { type } }: FleetItem, clusters: Fleet['clusters'], isDestroy: boolean): boolean {
  if (!type.startsWith('quorate_')) return false;
  return (
    (clusters.length > 0 || isDestroy) &&
    clusters.every(({ action, raw }) => action === 'destroy' && !refusesDeletion(raw.change.before))
  );
}

/** True for a seal server from which an earlier deploy migrated the cluster. The provider verifies that at the apply. */
function isFormerSeal({ raw: { type } }: FleetItem, clusters: Fleet['clusters']): boolean {
  const hasMigrated = ({ raw: { change } }: (typeof clusters)[number]) =>
    stringField(field(change.before, 'former_seal'), 'type') === 'transit' &&
    [change.before, change.after].every((values) => stringField(field(values, 'seal'), 'type') === 'shamir');
  return type === 'quorate_seal' && clusters.length > 0 && clusters.every(hasMigrated);
}

/** Days that a cloud waits before it really deletes a key, when the resource does not say. */
const DEFAULT_WINDOW = 30;

type Cost = (before: unknown) => SafeText;

const COSTS: Readonly<Record<string, Cost>> = {
  quorate_cluster: (before) =>
    hasEmptyNodes(before)
      ? say`no secret is lost, unless the nodes have got a cluster since they were last observed`
      : say`all secrets of the cluster are lost, unless a snapshot and its seal are kept elsewhere`,
  quorate_seal: () =>
    say`the transit key is gone at once: no node can unseal, all data is lost, and snapshots cannot be opened`,
  aws_kms_key: (before) =>
    say`the key would be deleted after ${days(before, 'deletion_window_in_days')} days: everything that it encrypts is lost, snapshots included`,
  aws_s3_bucket: (before) =>
    field(before, 'force_destroy') === true
      ? say`the bucket and everything in it is deleted at once`
      : say`the bucket is deleted; the apply fails while there is something in it`,
  aws_db_instance: (before) =>
    field(before, 'skip_final_snapshot') === true
      ? say`the database is deleted at once, without a last snapshot`
      : stringField(before, 'final_snapshot_identifier')
        ? say`the database is deleted; a last snapshot is kept`
        : say`the deletion will fail: a last snapshot is required, and final_snapshot_identifier is not set`,
  aws_secretsmanager_secret: (before) =>
    say`the secret can be restored for ${days(before, 'recovery_window_in_days')} days, then it is gone`,
  aws_iam_user: () => say`the user is deleted, with the access keys and MFA devices that Terraform does not manage`,
  aws_backup_vault: () => say`the vault is deleted; the apply fails while there are backups in it`,
};

/** What is lost when an object of this type is destroyed. */
export function costOf(type: string, before: unknown): SafeText {
  const cost = Object.hasOwn(COSTS, type) ? COSTS[type] : undefined;
  if (cost !== undefined) return cost(before);
  const holding = holdingIn(type, before);
  return holding === null ? say`what it holds cannot be made again` : LOSSES[holding];
}

const LOSSES: Readonly<Record<Holding, SafeText>> = {
  cluster: say`all secrets of the cluster are lost`,
  key: say`everything that the key encrypts is lost`,
  secret: say`the secret is lost, and whoever reads it fails`,
  mount: say`all secrets and keys of the mount are deleted, and its leases are revoked`,
  database: say`the database and its data are deleted`,
  store: say`the store and everything in it is deleted`,
  disk: say`the disk and its data are deleted`,
  backup: say`what it keeps cannot be restored any more`,
  images: say`the images in it are deleted`,
  accounts: say`the accounts in it are deleted, with all that belongs to them`,
  names: say`every name in the zone stops resolving, and its name servers change`,
  logs: say`the records in it are deleted`,
  messages: say`the messages in it are deleted, also those that nobody has read`,
  code: say`the repository is deleted, with its issues and requests`,
  workloads: say`everything that runs in it stops, and data that only it keeps is deleted`,
  group: say`everything in it is deleted`,
};

/** Days until something is really deleted. Zero is a valid value and means at once. */
export function days(before: unknown, name: string): number {
  const value = field(before, name);
  return typeof value === 'number' ? value : DEFAULT_WINDOW;
}

/**
 * Findings for `prevent_destroy` that was removed between two synthesized configurations (`cdk.tf.json`).
 *
 * A plan does not contain lifecycle settings, and Terraform destroys an object whose block is removed together with its
 * protection. Only the two configurations show that there was one.
 */
export function preventDestroyFindings(before: unknown, after: unknown, masker: Masker): Draft[] {
  const now = new Set(protectedAddresses(after));
  return [...protectedAddresses(before)]
    .filter((address) => !now.has(address))
    .map((address) => ({
      code: 'QRV-PROTECTION-OFF',
      address: masker.text(address),
      title: say`prevent_destroy is removed`,
      detail: say`without it, any later change that replaces or removes the block destroys the object`,
    }));
}

function* protectedAddresses(configuration: unknown): Generator<string> {
  const types = field(configuration, 'resource');
  if (!isRecord(types)) return;
  for (const type of Object.keys(types)) {
    const named = types[type];
    if (!isRecord(named)) continue;
    for (const name of Object.keys(named)) {
      const lifecycle = field(named[name], 'lifecycle');
      const block = Array.isArray(lifecycle) ? lifecycle[0] : lifecycle;
      if (field(block, 'prevent_destroy') === true) yield `${type}.${name}`;
    }
  }
}
