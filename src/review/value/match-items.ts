import { canonical, equal } from './equal.js';
import { isRecord } from './json.js';

/** Two list items that are versions of the same thing. One side is missing if the item was added or removed. */
export interface ItemPair {
  /** Position in the new list; for a removed item, its position in the old list. */
  readonly index: number;
  readonly before: Item | undefined;
  readonly after: Item | undefined;
}

/** Attributes that can identify an item of a list, best first. */
const NAMES = ['key', 'name', 'id', 'slot', 'device_name', 'rule_no', 'priority', 'sid', 'path', 'type'];

/**
 * Pairs the items of two lists: equal ones first, then by name, and the rest by position.
 *
 * Pairing by position alone would report every item after an inserted one as changed.
 */
export function matchItems(before: readonly unknown[], after: readonly unknown[]): ItemPair[] {
  const pairs: ItemPair[] = [];
  // Most items are the same in the same place. To compare them costs less than to write them as text.
  let same = 0;
  while (same < before.length && same < after.length && equal(before[same], after[same])) {
    pairs.push(pairOf({ value: before[same], index: same }, { value: after[same], index: same }));
    same += 1;
  }
  const left = before.slice(same).map((value, index) => ({ value, index: same + index }));
  const right = after.slice(same).map((value, index) => ({ value, index: same + index }));
  // A single item on each side leaves nothing to choose.
  const rest = left.length <= 1 && right.length <= 1 ? { left, right } : pairByContent(left, right, pairs);
  const length = Math.max(rest.left.length, rest.right.length);
  for (let position = 0; position < length; position += 1)
    pairs.push(pairOf(rest.left[position], rest.right[position]));
  return pairs.sort((a, b) => a.index - b.index);
}

interface Item {
  readonly value: unknown;
  readonly index: number;
}

/** Pairs equal items, then those with the same name; returns what is left. */
function pairByContent(left: Item[], right: Item[], pairs: ItemPair[]) {
  const unequal = pairBy(left, right, canonical, pairs);
  const name = commonName(unequal.left, unequal.right);
  if (name === undefined) return unequal;
  return pairBy(unequal.left, unequal.right, (value) => (isRecord(value) ? canonical(value[name]) : ''), pairs);
}

function pairBy(left: Item[], right: Item[], keyOf: (value: unknown) => string, pairs: ItemPair[]) {
  const waiting = new Map<string, Item[]>();
  for (const item of right) {
    const key = keyOf(item.value);
    const list = waiting.get(key);
    if (list === undefined) waiting.set(key, [item]);
    else list.push(item);
  }
  const taken = new Set<Item>();
  const alone = left.filter((item) => {
    const partner = waiting.get(keyOf(item.value))?.shift();
    if (partner === undefined) return true;
    taken.add(partner);
    pairs.push(pairOf(item, partner));
    return false;
  });
  return { left: alone, right: right.filter((item) => !taken.has(item)) };
}

function pairOf(before: Item | undefined, after: Item | undefined): ItemPair {
  return { index: after?.index ?? before?.index ?? 0, before, after };
}

/** An attribute that every item has, with a different value for each item of the same list. */
function commonName(left: readonly Item[], right: readonly Item[]): string | undefined {
  if (left.length === 0 || right.length === 0) return undefined;
  return NAMES.find((name) => tellsApart(left, name) && tellsApart(right, name));
}

function tellsApart(items: readonly Item[], name: string): boolean {
  const seen = new Set<string>();
  for (const { value } of items) {
    if (!isRecord(value) || value[name] === null || value[name] === undefined) return false;
    seen.add(canonical(value[name]));
  }
  return seen.size === items.length;
}
