// Decides which changes an overview makes redundant. Whatever is not known to be redundant stays.
import { gainsPrefix } from '../../schema/index.js';
import type { AttributeChange, Change } from '../model.js';
import { UNKNOWN } from '../value/show.js';

/** Attributes of Quorate's resources that follow from the engine, the image or the machines. */
const DERIVED =
  /^(?:id|image|digest|bake|ami|engine\.(?:name|version|sha256)|engine_version|machine_id|members|membership_plan|converged|enrolled|down)(?:$|[.[])/;

/** Resources whose settings the overview of a new cluster does not cover. */
const SHOWN_IN_FULL = ['quorate_storage_lock'];

/** Defaults that providers store for attributes that a configuration leaves out. */
const EMPTY = ['false', '0', '""', '[]', '{}'];

/** Whether the resource belongs to Quorate's provider. */
export function isOwn({ type, provider }: Change): boolean {
  return type.startsWith('quorate_') && (provider === null || /(?:^|\/)quorate$/.test(provider));
}

/** Splits changes into those to show, without their redundant attributes, and Quorate's own that need only be counted. */
export function foldChanges(changes: readonly Change[]): { shown: Change[]; folded: Change[] } {
  const brief = changes.map((change) => ({
    ...change,
    attributes: change.attributes.filter((attribute) => !isRedundant(change, attribute)),
  }));
  return { shown: brief.filter((change) => !isRoutine(change)), folded: brief.filter(isRoutine) };
}

/** A new object without the attributes that only the apply will tell. The same object if it has none. */
export function withoutComputed(change: Change): Change {
  const isComputed = ({ unknown, meaning, after }: AttributeChange) => unknown && meaning === null && after === UNKNOWN;
  if (change.kind !== 'create' || !change.attributes.some(isComputed)) return change;
  return { ...change, attributes: change.attributes.filter((attribute) => !isComputed(attribute)) };
}

function isRedundant(change: Change, { path, action, before, unknown, meaning }: AttributeChange): boolean {
  const isRecomputed = unknown && meaning === null;
  if (!isOwn(change))
    return change.kind === 'replace' && (isRecomputed || (action === 'remove' && EMPTY.includes(before ?? '')));
  if (SHOWN_IN_FULL.includes(change.type)) return false;
  if (change.kind === 'create' || change.kind === 'delete') return true;
  // The overview and a finding say that it is gone, and its former login adds nothing.
  if (action === 'remove' && path === 'snapshots.storage') return true;
  return DERIVED.test(path) || (change.kind === 'replace' && isRecomputed);
}

function isRoutine(change: Change): boolean {
  if (change.kind === 'move' && gainsPrefix(change.previous_address, change.address)) return true;
  const { kind, attributes, previous_address, importing, order } = change;
  const isPlain = previous_address === null && importing === null && order !== 'destroy-before-create';
  return (
    isOwn(change) && isPlain && attributes.length === 0 && ['create', 'update', 'replace', 'delete'].includes(kind)
  );
}
