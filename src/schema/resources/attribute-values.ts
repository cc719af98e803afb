import * as z from 'zod';
import { type AttributeType, attributeTypeOf } from './attribute-type.js';
import type { Attribute, AttributeKind, Attributes } from './attributes.js';

/** Value of one attribute as handlers read it. */
type ValueOf<T> =
  T extends Attribute<infer K, infer Z> ? ('optional' extends K ? z.output<Z> | null : z.output<Z>) : never;

type NamesOf<A extends Attributes, K extends AttributeKind> = {
  [N in keyof A]: A[N]['kind'] extends K ? N : never;
}[keyof A];

/** Names of the attributes that only the provider sets. */
type ComputedName<A extends Attributes> = NamesOf<A, 'computed'> & string;

/** Names of the attributes to which a plan may give a value: defaults, where the configuration leaves them out. */
export type PlannedName<A extends Attributes> = NamesOf<A, 'computed' | 'defaulted'> & string;

/** The values of these attributes. */
export type PlannedOf<A extends Attributes> = { readonly [N in PlannedName<A>]: ValueOf<A[N]> };

/** The attributes that a configuration sets, with defaults filled in. */
export type ConfigOf<A extends Attributes> = {
  readonly [N in NamesOf<A, 'required' | 'optional' | 'defaulted'>]: ValueOf<A[N]>;
};

/** The attributes that the provider adds. */
export type ComputedOf<A extends Attributes> = { readonly [N in ComputedName<A>]: ValueOf<A[N]> };

/** An object as Terraform's state holds it. */
export type StateOf<A extends Attributes> = ConfigOf<A> & ComputedOf<A>;

/** Reads the attributes of a resource in a synthesized stack, and fills in those that it leaves out. */
export function configSchema<A extends Attributes>(attributes: A): z.ZodType<ConfigOf<A>> {
  const shape = Object.entries(attributes)
    .filter(([, { kind }]) => kind !== 'computed')
    .map(([name, { kind, type, default: value = null }]) => [
      name,
      z.preprocess(
        (given) => withAbsentMembers(given, attributeTypeOf(type, name)),
        kind === 'required' ? type : type.nullish().transform((given) => given ?? value),
      ),
    ]);
  return z.object(Object.fromEntries(shape)) as z.ZodType<ConfigOf<A>>;
}

/** The value with the nested members that it leaves out. @param isOpaque whether an object is left as it is */
export function withAbsentMembers(value: unknown, type: AttributeType, isOpaque?: (part: object) => boolean): unknown {
  if (typeof value !== 'object' || value === null || isOpaque?.(value)) return value;
  const filled = (part: unknown, shape: AttributeType) => withAbsentMembers(part, shape, isOpaque);
  const given = new Map<string, unknown>(Object.entries(value));
  if (type.kind === 'list') return [...given.values()].map((item) => filled(item, type.element));
  if (type.kind === 'map')
    return Object.fromEntries([...given].map(([key, item]) => [key, filled(item, type.element)]));
  if (type.kind !== 'object') return value;
  const members = Object.entries(type.members).map(([key, one]) => [
    key,
    filled(given.get(key), one.type) ?? one.absent,
  ]);
  return Object.fromEntries(members.filter(([, member]) => member !== undefined));
}
