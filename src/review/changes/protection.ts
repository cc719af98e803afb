import { OUTSIDE } from '../../schema/index.js';
import { field, isRecord, isUnset, stringField } from '../value/json.js';
import { type Holding, holdingOf } from './holdings.js';

/** Attributes that make a resource refuse its deletion. */
const SWITCHES = [
  ...['deletion_protection', 'enable_deletion_protection', 'deletion_protection_enabled', 'deletion_protected'],
  ...['termination_protection', 'termination_protection_enabled', 'delete_protection', 'delete_protection_state'],
  ...['enable_drop_protection', 'is_prevent_deletion_enabled'],
];

/** Values of such a switch that are on; `deletion_policy` is a choice of three. */
const ON = new Set<unknown>([true, 'true', 'ACTIVE', 'DELETE_PROTECTION_ENABLED']);

/** Attributes that leave the object as it is when its resource is destroyed. */
const KEPT = ['skip_destroy', 'archive_on_destroy', 'retain_on_delete'];

/** Kinds of manifests that hold something that cannot be recreated. */
const MANIFESTS: Readonly<Record<string, Holding>> = {
  Namespace: 'group',
  CustomResourceDefinition: 'group',
  PersistentVolume: 'disk',
  PersistentVolumeClaim: 'disk',
};

/** What an object holds that cannot be recreated; null when there is nothing like that. */
export function holdingIn(type: string, values: unknown): Holding | null {
  if (!type.endsWith('_manifest')) return holdingOf(type) ?? (isBackedUp(values) ? 'store' : null);
  const kind = stringField(values, 'kind') ?? stringField(field(values, 'manifest'), 'kind') ?? '';
  return Object.hasOwn(MANIFESTS, kind) ? (MANIFESTS[kind] ?? null) : null;
}

/** Attributes that only something with data of its own has, whatever its type. */
const RECOVERY =
  /^(?:(?:backup|snapshot)_retention|point_in_time_recovery|soft_delete|purge_protection|final_snapshot)/;

function isBackedUp(values: unknown): boolean {
  return (
    isRecord(values) &&
    Object.keys(values).some((name) => RECOVERY.test(name) && values[name] && !isUnset(values[name]))
  );
}

/** Names of the switches that protect the object itself from its deletion. */
export function protectionsOf(values: unknown): string[] {
  if (!isRecord(values)) return [];
  const found = SWITCHES.filter((name) => ON.has(values[name]));
  return values['deletion_policy'] === 'PREVENT' ? [...found, 'deletion_policy'] : found;
}

/** True when deletion protection is switched on for the object itself. */
export function refusesDeletion(values: unknown): boolean {
  return protectionsOf(values).length > 0;
}

/** True for an object that continues existing when Terraform destroys its resource. */
export function outlivesResource(values: unknown): boolean {
  return field(values, 'deletion_policy') === 'ABANDON' || KEPT.some((name) => field(values, name) === true);
}

/** Whether the nodes of this `quorate_cluster` were empty, and waiting for an adoption, when they were last observed. */
export function hasEmptyNodes(values: unknown): boolean {
  const awaitsAdoption = Boolean(field(values, 'hosts')) && (field(values, 'standby_of') ?? OUTSIDE) === OUTSIDE;
  // A refresh of empty nodes clears both. A review without access, which cannot see an adoption, does not.
  const isObserved = ['membership_plan', 'auth_contents'].every((name) => field(values, name) == null);
  return awaitsAdoption && isObserved && field(values, 'cluster_id') === '';
}
