// Compares two values of a resource along their rows.
import { periodOf, withUnixLineEnds } from '../../schema/index.js';
import { canonical, equal } from '../value/equal.js';
import { field, isRecord, isUnset } from '../value/json.js';
import { UNKNOWN } from '../value/show.js';
import {
  always,
  DERIVED,
  type Difference,
  type Effect,
  type Group,
  type Leaf,
  type Row,
  textOf,
  unjudged,
} from './row.js';

/** A changed option. Its texts are not masked yet. */
export interface Edit {
  readonly option: string;
  readonly summary: string;
  readonly effects: readonly Effect[];
  /** The row that judged it. */
  readonly row: Row;
}

/** For the plan of a newer release. */
const NO_ROW: Leaf = { format: 'hidden', judge: always(unjudged('this version of Quorate cannot judge it')) };

export const camelCase = (name: string): string =>
  name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** The keys of both values, those of the rows first. */
export function keysOf(...values: readonly unknown[]): string[] {
  return [...new Set(values.flatMap((value) => (isRecord(value) ? Object.keys(value) : [])))];
}

/** The edits in one member of a group. */
export function editsAt(group: Group, parent: Omit<Difference, 'key'>, key: string): Edit[] {
  const row = (field(group.fields, key) as Row | undefined) ?? group.each ?? NO_ROW;
  if (row === DERIVED) return [];
  const option = row.name ?? [parent.option, group.each ? key : camelCase(key)].filter(Boolean).join('.');
  const [before, after] = [parent.before, parent.after].map((values) => {
    const value = field(values, key);
    if (isUnset(value)) return ('default' in row ? row.default : null) ?? null;
    return withUnixLineEnds(value);
  });
  if (equal(before, after)) return [];
  const difference = { option, key, before, after, resource: parent.resource };
  const isUnknown = 'judge' in row ? !row.takesUnknown && canonical(after).includes(UNKNOWN) : after === UNKNOWN;
  if (isUnknown)
    return [{ option, row, summary: `${option} is unknown until the apply`, effects: [unjudged('it may get weaker')] }];
  return 'judge' in row ? edit(row, difference, row.judge(difference)) : editsInGroup(row, difference);
}

function editsInGroup(row: Group, encoded: Difference): Edit[] {
  const difference = decoded(row, encoded);
  if (difference === undefined) return edit(row, encoded, [unjudged('it could not be read')]);
  const effects = row.whole?.(difference);
  if (effects) return edit(row, difference, effects);
  return keysOf(row.fields, difference.before, difference.after).flatMap((key) => editsAt(row, difference, key));
}

function decoded({ decode }: Group, difference: Difference): Difference | undefined {
  try {
    const [before, after] = [difference.before, difference.after].map((value) =>
      decode && typeof value === 'string' ? decode(value) : value,
    );
    return [before, after].every((value) => value === null || isRecord(value))
      ? { ...difference, before, after }
      : undefined;
  } catch {
    return undefined;
  }
}

function edit(row: Leaf | Group, difference: Difference, effects: readonly Effect[] | null): Edit[] {
  if (effects === null) return [];
  const summary =
    effects.find((one) => one.summary)?.summary ?? summaryOf(difference, 'judge' in row ? row.format : 'hidden');
  return [{ option: difference.option, summary, effects, row }];
}

function summaryOf({ option, before, after }: Difference, format: Leaf['format']): string {
  if (format === 'hidden' || [before, after].flat().some((value) => typeof value === 'object' && value !== null))
    return `${option} ${before === null ? 'is added' : after === null ? 'is removed' : 'changes'}`;
  const show = (value: unknown) => {
    if (value === null) return 'not set';
    return format === 'seconds' && typeof value === 'number' ? period(value) : [value].flat().map(textOf).join(', ');
  };
  return `${option}: ${show(before)} → ${show(after)}`;
}

function period(seconds: number): string {
  return seconds === 0 ? 'not set' : periodOf(seconds);
}
