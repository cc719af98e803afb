import { RESOURCE_ROLES } from '../../platforms/resources/index.js';
import { orderOf } from '../changes/resource-change.js';
import type { ResourceChange } from '../plan/format.js';
import { equal } from '../value/equal.js';
import { field, stringField } from '../value/json.js';
import { anyMarked, markOf } from '../value/marks.js';
import { attributeIn, type FleetItem, labelIn, labelOf } from './item.js';

/** A machine of a cluster, or of its seal. */
export interface FleetMachine extends FleetItem {
  readonly role: string;
  readonly slot: string | null;
  readonly zone: string | null;
  readonly zoneBefore: string | null;
  /** Id of the machine that exists now; null for a new machine. */
  readonly id: string | null;
  /** Terraform destroys the old machine before it creates the new one. */
  readonly destroyedFirst: boolean;
  readonly imageChanges: boolean;
  readonly deposed: boolean;
  /** The machine exists now, and its platform does not report it as stopped. */
  readonly alive: boolean;
}

/** True for a machine of a Quorate cluster. Machines of clouds count only if they carry Quorate's labels. */
export function isMachine(raw: ResourceChange): boolean {
  if (RESOURCE_ROLES.get(raw.type) !== 'machine') return false;
  return raw.type.startsWith('quorate_') || labelIn(raw, 'role') !== undefined || labelIn(raw, 'slot') !== undefined;
}

/** The machine of an item; undefined for anything that is not a machine of a Quorate cluster. */
export function fleetMachine(item: FleetItem): FleetMachine | undefined {
  const { raw } = item;
  if (!isMachine(raw)) return undefined;
  const role = raw.type === 'quorate_machine' ? attributeIn(raw, 'role') : labelIn(raw, 'role');
  return {
    ...item,
    role: role ?? 'member',
    slot: attributeIn(raw, 'slot') ?? labelIn(raw, 'slot') ?? (typeof raw.index === 'string' ? raw.index : null),
    zone: zoneOf(raw),
    zoneBefore: zoneIn(raw.change.before),
    id: stringField(raw.change.before, 'id') ?? null,
    destroyedFirst: orderOf(raw) === 'destroy-before-create',
    imageChanges: ['image', 'ami', 'source_image_id', 'boot_disk'].some((name) => differs(raw, name)),
    deposed: raw.deposed !== null && raw.deposed !== undefined,
    alive: item.action !== 'create' && stringField(raw.change.before, 'status') !== 'stopped',
  };
}

/** True when the existing machine is replaced, destroyed, or no longer managed. */
export function leaves({ action }: FleetMachine): boolean {
  return action === 'replace' || action === 'destroy' || action === 'forget';
}

/** True when the plan creates a machine. */
export function arrives({ action }: FleetMachine): boolean {
  return action === 'replace' || action === 'create';
}

/** True when the machine exists before the apply. */
export function exists({ action }: FleetMachine): boolean {
  return action !== 'create';
}

function zoneOf(raw: ResourceChange): string | null {
  return zoneIn(raw.change.after) ?? zoneIn(raw.change.before);
}

function zoneIn(values: unknown): string | null {
  return stringField(values, 'zone') ?? stringField(values, 'availability_zone') ?? labelOf(values, 'zone') ?? null;
}

function differs({ change }: ResourceChange, name: string): boolean {
  if (change.before === null || change.after === null) return false;
  if (anyMarked(markOf(change.after_unknown, name))) return true;
  return !equal(field(change.before, name), field(change.after, name));
}
