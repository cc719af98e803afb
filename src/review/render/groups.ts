import { groupBy } from '../../lib/index.js';
import { counted, joined, type SafeText } from '../mask/safe-text.js';
import type { Change, Finding } from '../model.js';
import { rememberedWith } from '../value/remembered.js';
import { summaryOfChange } from './details.js';

/** Objects with the same kind of change for the same reason. */
export interface Group {
  readonly kind: Change['kind'];
  /** Address without the keys of instances; for many blocks of one type, only the type. */
  readonly name: SafeText;
  readonly count: number;
  /** What tells the objects apart: keys of instances, or names of blocks; empty for a single object. */
  readonly keys: readonly SafeText[];
  /** Reason of the change; for an update, the changed attributes. */
  readonly why: SafeText;
  /** Indexes of the objects in the list of changes. */
  readonly indexes: readonly number[];
}

/** A group of at least this many objects is one row, which opens to show the objects. */
const FOLDED = 10;

/** A group that is being filled. */
type Draft = { -readonly [Key in keyof Group]: Group[Key] } & { keys: SafeText[]; indexes: number[] };

/** At least this many blocks of one type become one group: a hundred new files in a bucket are one event. */
const MANY_BLOCKS = 8;

/** Groups similar changes, for readers who have ten seconds. The groups keep the order of their first objects. */
export const groupsOf = rememberedWith((changes: readonly Change[]): readonly Group[] => {
  const groups = new Map<string, Draft>();
  const kinds = new Map<Draft, string>();
  changes.forEach((change, index) => {
    const { kind, deposed, type } = change;
    const { name, keys } = instanceOf(change.address);
    const why = summaryOfChange(change);
    const id = JSON.stringify([kind, name, why, deposed]);
    let group = groups.get(id);
    if (group === undefined) {
      group = { kind, name, count: 0, keys: [], why, indexes: [] };
      groups.set(id, group);
      kinds.set(group, JSON.stringify([kind, moduleOf(name), type, why, deposed]));
    }
    group.count += 1;
    group.indexes.push(index);
    if (keys !== null) group.keys.push(keys);
  });
  const similar = groupBy(kinds.keys(), (group) => [kinds.get(group)]);
  const merged = [...similar.values()].flatMap((list) => (list.length < MANY_BLOCKS ? list : [together(list)]));
  return merged.sort((a, b) => (a.indexes[0] ?? 0) - (b.indexes[0] ?? 0));
});

/** Rows of the list: a large group at the position of its first object, and the index of every other change. */
export const rowsOf = rememberedWith((changes: readonly Change[]): readonly (number | Group)[] => {
  const folded = new Map<number, Group>();
  for (const group of groupsOf(changes))
    if (group.count >= FOLDED) for (const index of group.indexes) folded.set(index, group);
  return changes.flatMap((_change, index): (number | Group)[] => {
    const group = folded.get(index);
    if (group === undefined) return [index];
    return group.indexes[0] === index ? [group] : [];
  });
});

/** Merges blocks of one type into one group, with their names as keys. */
function together(list: readonly Draft[]): Group {
  const { kind, name: first = '' as SafeText, why } = list[0] ?? {};
  const start = first.lastIndexOf('.');
  const keys = list.flatMap(({ name, keys: instances }) => {
    const own = name.slice(start + 1) as SafeText;
    return instances.length === 0 ? [own] : instances.map((key) => joined([own, key], ' '));
  });
  const indexes = list.flatMap((group) => group.indexes).sort((a, b) => a - b);
  return {
    kind: kind ?? 'no-op',
    name: first.slice(0, start) as SafeText,
    count: indexes.length,
    keys,
    why: why ?? first,
    indexes,
  };
}

const KEYS = /\[(?:"((?:[^"\\]|\\.)*)"|(\d+))\]/g;

function instanceOf(address: SafeText): { name: SafeText; keys: SafeText | null } {
  const found: SafeText[] = [];
  const name = address.replace(KEYS, (_all, key?: SafeText, index?: SafeText) => {
    found.push(key ?? index ?? ('' as SafeText));
    return '';
  });
  return { name: name as SafeText, keys: found.length === 0 ? null : joined(found, ' ') };
}

function moduleOf(name: string): string {
  return name.split('.').slice(0, -2).join('.');
}

/** A finding with all objects that it applies to. */
export interface FindingGroup {
  /** The first finding of the group, with a title that covers all of them. */
  readonly finding: Finding;
  /** Empty for a finding about the plan as a whole. */
  readonly addresses: readonly SafeText[];
}

/** Groups findings that say the same about several objects, so that readers decide only once. */
export function findingGroups(findings: readonly Finding[]): FindingGroup[] {
  const groups = new Map<string, { finding: Finding; addresses: SafeText[] }>();
  for (const finding of findings) {
    const { code, project, address, title, detail, cure, acknowledged } = finding;
    const words = address === null ? title : title.replaceAll(address, '');
    const id = JSON.stringify([code, project, address === null, words, detail, cure, acknowledged]);
    const group = groups.get(id) ?? { finding, addresses: [] };
    if (address !== null) group.addresses.push(address);
    groups.set(id, group);
  }
  return [...groups.values()].map(({ finding, addresses }) => {
    const [first] = addresses;
    if (first === undefined || addresses.length === 1) return { finding, addresses };
    const title = finding.title.replaceAll(first, counted(addresses.length, 'object')) as SafeText;
    return { finding: { ...finding, title }, addresses };
  });
}
