import { RESOURCE_ROLES, type ResourceRole } from '../../platforms/resources/index.js';
import { stringField } from '../value/json.js';
import { attributeIn, type FleetItem, labelIn } from './item.js';

/** What a part of a cluster is, other than a machine or the cluster itself. */
export type PartKind = Exclude<ResourceRole, 'machine'>;

export interface FleetPart extends FleetItem {
  readonly kind: PartKind;
  /** Id, before the apply, of the machine that an attachment or member belongs to. */
  readonly machineId: string | null;
}

function kindOf(type: string): PartKind | undefined {
  const role = RESOURCE_ROLES.get(type);
  return role === 'machine' ? undefined : role;
}

/** True for types of which an object can be a part of a cluster. */
export function canBePart(type: string): boolean {
  return kindOf(type) !== undefined;
}

/** A part of a cluster. Cloud resources except attachments need Quorate's labels, or a name that suggests a seal. */
export function fleetPart(item: FleetItem): FleetPart | undefined {
  const { raw } = item;
  const kind = kindOf(raw.type);
  if (kind === undefined) return undefined;
  if (!raw.type.startsWith('quorate_') && kind !== 'attachment' && !isOurs(item)) return undefined;
  const before = raw.change.before;
  return { ...item, kind, machineId: stringField(before, 'machine_id') ?? stringField(before, 'target_id') ?? null };
}

/** True when the members could not unseal without this object. */
export function isSealKey(item: FleetItem): boolean {
  if (item.raw.type === 'quorate_machine') return attributeIn(item.raw, 'role') === 'seal';
  const kind = kindOf(item.raw.type);
  return kind === 'seal' && (item.raw.type === 'quorate_seal' || isOurs(item));
}

function isOurs({ raw, environment, values }: FleetItem): boolean {
  if (environment !== null || labelIn(raw, 'role') !== undefined) return true;
  // Most key vaults hold no seal key, and each has the word in its address.
  if (raw.type === 'azurerm_key_vault') return false;
  const text = `${raw.address} ${stringField(values, 'description') ?? ''}`;
  return kindOf(raw.type) === 'seal' && /(?:^|[^a-z])(?:un)?seal|quorate|vault|openbao/i.test(text);
}
