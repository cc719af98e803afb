import { field } from './json.js';

/**
 * Marks parts of a value, in the structure of the value: `true` marks everything below it, objects and lists contain
 * the marks of their children, anything else marks nothing. Plans mark what is sensitive, and what is known only after
 * the apply.
 */
export type Mark = unknown;

/** True when the mark covers the whole value at this path. */
export function covers(mark: Mark): boolean {
  return mark === true;
}

/** The mark of a child: an attribute, a map key or a list index. */
export function markOf(mark: Mark, key: string | number): Mark {
  if (mark === true) return true;
  if (typeof key === 'number') return Array.isArray(mark) ? mark[key] : undefined;
  return field(mark, key);
}

/** True when anything at or below this path is marked. */
export function anyMarked(mark: Mark): boolean {
  if (mark === true) return true;
  if (typeof mark !== 'object' || mark === null) return false;
  return Object.values(mark).some(anyMarked);
}
