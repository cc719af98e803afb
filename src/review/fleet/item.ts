import { kindOf } from '../changes/resource-change.js';
import type { PlannedAction } from '../model.js';
import type { ResourceChange } from '../plan/format.js';
import { field, isRecord, stringField } from '../value/json.js';
import { remembered } from '../value/remembered.js';

/** One object that belongs to a cluster, with what happens to it. */
export interface FleetItem {
  readonly raw: ResourceChange;
  readonly action: PlannedAction;
  /** The planned values; for an object that is destroyed, the last known ones. */
  readonly values: unknown;
  /** Null when the plan does not say. */
  readonly environment: string | null;
  /** True for an object of the state that the plan does not list, for example because of `-target`. */
  readonly outside: boolean;
}

/** What happens to the object of a change. */
function actionOf(raw: ResourceChange): PlannedAction {
  switch (kindOf(raw)) {
    case 'create':
      return 'create';
    case 'update':
      return 'update';
    case 'replace':
      return 'replace';
    case 'delete':
      return 'destroy';
    case 'forget':
      return 'forget';
    default:
      return 'keep';
  }
}

/** Values after the apply; for an object that is destroyed, the values before it. */
function valuesOf({ change }: ResourceChange): unknown {
  return change.after === null || change.after === undefined ? change.before : change.after;
}

const CONTAINERS = ['tags', 'tags_all', 'labels'];

const keysOf = remembered((name) => [`quorate:${name}`, `quorate_${name}`, `quorate-${name}`]);

/** A label that Quorate sets: a tag or label such as `quorate:slot` on a resource of a cloud. */
export function labelOf(values: unknown, name: string): string | undefined {
  const keys = keysOf(name);
  for (const container of CONTAINERS) {
    const tags = field(values, container);
    if (!isRecord(tags)) continue;
    for (const key of keys) {
      const found = tags[key];
      if (typeof found === 'string') return found;
    }
  }
  return undefined;
}

/** The same label from either side of a change, since one side may be missing or not known yet. */
export function labelIn(raw: ResourceChange, name: string): string | undefined {
  return labelOf(valuesOf(raw), name) ?? labelOf(raw.change.before, name);
}

/** A text attribute from either side of a change. */
export function attributeIn(raw: ResourceChange, name: string): string | undefined {
  return stringField(valuesOf(raw), name) ?? stringField(raw.change.before, name);
}

/** Environment that the object belongs to. */
function environmentIn(raw: ResourceChange): string | null {
  return attributeIn(raw, 'environment') ?? labelIn(raw, 'environment') ?? null;
}

/** The item of one change. */
export function fleetItem(raw: ResourceChange, outside = false): FleetItem {
  return {
    raw,
    action: outside ? 'keep' : actionOf(raw),
    values: valuesOf(raw),
    environment: environmentIn(raw),
    outside,
  };
}
