// The rows of the table of options, and the comparisons that several rows share.

import { isEverywhere, parseRange } from '../../schema/index.js';
import { canonical } from '../value/equal.js';
import type { Code } from '../verdict/catalogue.js';

/** What a change means. Its texts are not masked yet. */
export interface Effect {
  /** The finding that it causes. @default none */
  readonly code?: Code;
  /** Why it needs attention. @default `clients` */
  readonly reason?: string;
  readonly detail?: string;
  /** What clients notice. */
  readonly clients?: string;
  /** What reverting the edit does not undo. */
  readonly irreversible?: string;
  /** Findings that other rules may report for the same change. */
  readonly related?: readonly Code[];
  /** Replaces `option: before → after`. */
  readonly summary?: string;
}

/** A value that differs; null where it is not set and has no default. A plan may hold anything, so nothing is typed. */
export interface Difference {
  readonly option: string;
  /** Its attribute name or map key. */
  readonly key: string;
  readonly before: unknown;
  readonly after: unknown;
  /** All values of its resource. */
  readonly resource: { readonly before: unknown; readonly after: unknown };
}

/** Returns no effect for a harmless change, and null if both values mean the same. */
export type Judge = (difference: Difference) => readonly Effect[] | null;

interface Named {
  /** Its whole name in a stack. @default that of its parent, and the attribute in camel case */
  readonly name?: string;
}

export interface Leaf extends Named {
  readonly judge: Judge;
  /** What holds while it is not set. */
  readonly default?: unknown;
  /** `hidden` is for long values and those that may hold secrets. @default as it is */
  readonly format?: 'seconds' | 'hidden';
  /** Whether `judge` also gets values that are unknown until the apply. @default they need approval */
  readonly takesUnknown?: true;
}

export interface Group extends Named {
  /** Reads a text with an inner structure. May throw. */
  readonly decode?: (text: string) => unknown;
  /** Judges it as a whole. With null, its members are compared. */
  readonly whole?: Judge;
  readonly fields?: Readonly<Record<string, Row>>;
  /** The row for every entry of a map. */
  readonly each?: Row;
}

/** No option: the provider sets it, or it follows from options that have their own rows. */
export const DERIVED = 'derived';

export type Row = Leaf | Group | typeof DERIVED;

/** A row for every member of `T`, at any depth. */
export type Rows<T> = { readonly [K in keyof T]-?: RowOf<NonNullable<T[K]>> | typeof DERIVED };

type RowOf<T> = [T] extends [string | number | boolean | readonly unknown[]]
  ? Leaf | Group
  : string extends keyof T
    ? Leaf | (Group & { readonly each: RowOf<T[keyof T]> })
    : Group & { readonly fields: Rows<T> };

/** Neither direction is weaker. */
export const HARMLESS: Leaf = { judge: () => [] };

export const weaker = (reason: string): Effect => ({ code: 'QRV-SETTING-WEAKER', reason });
export const breaks = (clients: string): Effect => ({ code: 'QRV-CLIENTS-BREAK', clients });
export const unprotected = (reason: string): Effect => ({ code: 'QRV-PROTECTION-OFF', reason });
export const otherCode = (reason: string): Effect => ({ code: 'QRV-CODE-CHANGED', reason });
export const unjudged = (reason: string): Effect => ({ code: 'QRV-VALUE-UNKNOWN', reason });

export const always =
  (effect: Effect): Judge =>
  () => [effect];

const optional = (effect: Effect | undefined | false): Effect[] => (effect ? [effect] : []);

/** For numbers, for switches (on is up), and for texts in the given order. */
export function direction({ up, down }: { up?: Effect; down?: Effect }, order?: readonly unknown[]): Judge {
  const rank = (value: unknown) => order?.indexOf(value) ?? (typeof value === 'object' ? 0 : Number(value));
  return ({ before, after }) => optional(rank(after) > rank(before) ? up : down);
}

/** For a value that can be left out. */
export function presence(effects: { added?: Effect; removed?: Effect; changed?: Effect }): Judge {
  return ({ before, after }) => optional(effects[before === null ? 'added' : after === null ? 'removed' : 'changed']);
}

/** For a group that is added or removed as a whole. */
export function block(effects: { added?: Effect; removed?: Effect }): Judge {
  return (one) => (one.before === null || one.after === null ? presence(effects)(one) : null);
}

export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const textOf = (value: unknown): string => (typeof value === 'string' ? value : canonical(value));

/** For a list whose order does not matter. */
export function entries({ added, removed }: { added?: Effect; removed?: Effect }): Judge {
  return ({ before, after }) => {
    const [had = [], has = []] = [before, after].map((list) => listOf(list).map((one) => textOf(one).trim()));
    const [gains, loses] = [has.some((one) => !had.includes(one)), had.some((one) => !has.includes(one))];
    return gains || loses ? [...optional(gains && added), ...optional(loses && removed)] : null;
  };
}

/** For a list of networks, compared by the addresses in them. */
export function networks({ wider, narrower }: { wider: Effect; narrower: Effect }): Judge {
  return ({ before, after }) => {
    const [gained, lost] = [outside(after, before), outside(before, after)];
    if (gained.length + lost.length === 0) return null;
    const isWorld =
      wider.code === 'QRV-NET-WIDENED' && gained.flatMap((one) => parseRange(one) ?? []).some(isEverywhere);
    return [
      ...optional(gained.length > 0 && { ...wider, ...(isWorld && { code: 'QRV-NET-WORLD' }) }),
      ...optional(lost.length > 0 && narrower),
    ];
  };
}

/** "10.2.0.0/16 gains access; 10.3.0.0/16 loses access", for a list of networks. */
export function whoGainsAccess({ before, after }: Difference): string {
  const clause = (who: readonly string[], verb: string) =>
    who.length === 0 ? [] : [`${who.join(', ')} ${verb}${who.length === 1 ? 's' : ''} access`];
  return [...clause(outside(after, before), 'gain'), ...clause(outside(before, after), 'lose')].join('; ');
}

/** The networks of the first list that the second does not cover. */
function outside(list: unknown, others: unknown): string[] {
  const texts = listOf(others).map(textOf);
  const ranges = texts.flatMap((text) => parseRange(text) ?? []).sort((a, b) => (a.low < b.low ? -1 : 1));
  return listOf(list)
    .map(textOf)
    .filter((text) => {
      const own = parseRange(text);
      if (own === undefined) return !texts.includes(text);
      let next = own.low;
      for (const { family, low, high } of ranges)
        if (family === own.family && low <= next && high >= next) next = high + 1n;
      return next <= own.high;
    });
}

/** Rows for attributes that are {@link DERIVED}. */
export function derived<K extends string>(...names: readonly K[]): Record<NoInfer<K>, typeof DERIVED> {
  return Object.fromEntries(names.map((name) => [name, DERIVED])) as Record<K, typeof DERIVED>;
}
