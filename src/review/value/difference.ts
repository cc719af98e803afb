import { secretNameBeside } from '../mask/sensitive-attributes.js';
import { equal } from './equal.js';
import { inOrder, isRecord, isUnset, type JsonRecord } from './json.js';
import { anyMarked, type Mark, markOf } from './marks.js';
import { matchItems } from './match-items.js';
import { longer, type Path, ROOT } from './path.js';

/** One side of a comparison. */
export interface Side {
  readonly value: unknown;
  readonly sensitive: Mark;
}

/** A path where two values differ, or are the same as a whole. */
export interface Difference {
  readonly path: Path;
  readonly action: 'add' | 'remove' | 'change' | 'reorder' | 'same';
  readonly before: Side;
  readonly after: Side;
  readonly unknown: Mark;
}

/** Decides whether a value is compared as a whole instead of part by part. */
export type IsWhole = (path: Path, before: unknown, after: unknown) => boolean;

/**
 * The differences of two values, each at the most specific path.
 *
 * Equal parts are reported once, at the highest path. List items are matched by their content, not by their position.
 */
export function differences(before: Side, after: Side, unknown: Mark, isWhole: IsWhole): Difference[] {
  const found: Difference[] = [];
  compare(ROOT, before, after, unknown, isWhole, found);
  return found;
}

function compare(path: Path, before: Side, after: Side, unknown: Mark, isWhole: IsWhole, into: Difference[]): void {
  const action = wholeAction(path, before, after, unknown, isWhole);
  if (action !== undefined) into.push({ path, action, before, after, unknown });
  else if (Array.isArray(before.value) && Array.isArray(after.value)) {
    compareLists(path, { before, after, unknown }, before.value, after.value, isWhole, into);
  } else compareRecords(path, before, after, unknown, isWhole, into);
}

/** What happens to a value as a whole; undefined when it is compared part by part. */
function wholeAction(
  path: Path,
  before: Side,
  after: Side,
  unknown: Mark,
  isWhole: IsWhole,
): Difference['action'] | undefined {
  const { value: old } = before;
  const { value: next } = after;
  if (anyMarked(unknown)) {
    if (!isRecord(next) || isHidden(path, old, next)) return isUnset(old) ? 'add' : 'change';
  } else if (equal(old, next)) return 'same';
  // A new or destroyed object is compared with an empty one.
  const areRecords = path.length === 0 ? isRecord(old) || isRecord(next) : isRecord(old) && isRecord(next);
  const haveParts = areRecords || (Array.isArray(old) && Array.isArray(next));
  if (haveParts && before.sensitive !== true && after.sensitive !== true && !isWhole(path, old, next)) return undefined;
  return actionOf(old, next);
}

/** True for a new map whose values are all unknown. It looks empty, so its keys would be lost without this check. */
function isHidden(path: Path, before: unknown, after: unknown): boolean {
  return path.length > 0 && before === undefined && isUnset(after);
}

function actionOf(before: unknown, after: unknown): Difference['action'] {
  if (isUnset(before) && isUnset(after)) return before === undefined || after === undefined ? 'same' : 'change';
  if (isUnset(before)) return 'add';
  return isUnset(after) ? 'remove' : 'change';
}

function compareRecords(
  path: Path,
  before: Side,
  after: Side,
  unknown: Mark,
  isWhole: IsWhole,
  into: Difference[],
): void {
  const left: JsonRecord = isRecord(before.value) ? before.value : {};
  const right: JsonRecord = isRecord(after.value) ? after.value : {};
  const keys = Object.keys(right);
  for (const key of Object.keys(left)) if (!Object.hasOwn(right, key)) keys.push(key);
  if (isRecord(unknown)) {
    for (const key of Object.keys(unknown)) {
      if (!Object.hasOwn(right, key) && !Object.hasOwn(left, key)) keys.push(key);
    }
  }
  for (const key of inOrder(keys)) {
    compare(longer(path, key), child(before, left, key), child(after, right, key), markOf(unknown, key), isWhole, into);
  }
}

function child(side: Side, record: JsonRecord, key: string): Side {
  const value = Object.hasOwn(record, key) ? record[key] : undefined;
  return { value, sensitive: secretNameBeside(record, key) === undefined ? markOf(side.sensitive, key) : true };
}

function compareLists(
  path: Path,
  whole: Omit<Difference, 'path' | 'action'>,
  left: readonly unknown[],
  right: readonly unknown[],
  isWhole: IsWhole,
  into: Difference[],
): void {
  const changed = matchItems(left, right).filter(({ before, after }) => !equal(before?.value, after?.value));
  if (changed.length === 0 && left.length === right.length) {
    into.push({ path, action: 'reorder', ...whole });
    return;
  }
  // Lists of plain values are easiest to read as a whole. Lists of objects are compared object by object.
  if (![...left, ...right].some(isRecord)) {
    into.push({ path, action: actionOf(left, right), ...whole });
    return;
  }
  for (const pair of changed) {
    const before = { value: pair.before?.value, sensitive: markOf(whole.before.sensitive, pair.before?.index ?? -1) };
    const after = { value: pair.after?.value, sensitive: markOf(whole.after.sensitive, pair.after?.index ?? -1) };
    compare(longer(path, pair.index), before, after, undefined, isWhole, into);
  }
}
