import { isDeepStrictEqual } from 'node:util';
import type { Attribute, Attributes, AttributeType, ConfigOf, StateOf } from '../../schema/resources/index.js';
import { withAbsentMembers } from '../../schema/resources/index.js';
import {
  type CtyObject,
  type CtyType,
  type CtyValue,
  conform,
  type Diagnostic,
  type DynamicValue,
  decodeDynamicValue,
  encodeDynamicValue,
  formatPath,
  isUnknown,
  isWhollyKnown,
  type PathStep,
} from '../protocol/index.js';
import { issuesOf, pathSteps } from './issues.js';
import type { PlannedMembers } from './planned.js';
import { ctyObjectOf } from './terraform-schema.js';

interface Entry {
  readonly name: string;
  readonly attribute: Attribute;
  readonly shape: AttributeType;
}

/** Converts between Terraform's values and the typed objects that handlers use, for one declaration. */
export class ObjectSchema<A extends Attributes> {
  readonly entries: readonly Entry[];
  readonly #type: CtyType;

  constructor(
    readonly name: string,
    attributes: A,
    private readonly shapes: { readonly [K in keyof A]: AttributeType },
  ) {
    this.entries = Object.entries(attributes).flatMap(([name, attribute]) => {
      const shape = shapes[name];
      return shape ? [{ name, attribute, shape }] : [];
    });
    this.#type = ctyObjectOf(shapes);
  }

  decode(value: DynamicValue): CtyObject | null {
    return asObject(decodeDynamicValue(value, this.#type));
  }

  /** Missing attributes become null, and unknown ones are dropped. */
  fromState(stored: unknown): CtyObject | null {
    return asObject(conform(stored, this.#type, 'drop', 'state'));
  }

  /** @throws Error when a value does not fit the schema. */
  encode(object: Readonly<Record<string, unknown>> | null): DynamicValue {
    return encodeDynamicValue(object, this.#type);
  }

  steps(at: readonly PropertyKey[]): readonly PathStep[] {
    return pathSteps(at, this.shapes);
  }

  /** What is wrong with the configured attributes; unknown values are not checked. */
  configIssues(object: CtyObject): readonly Diagnostic[] {
    return this.entries
      .filter(({ attribute }) => attribute.kind !== 'computed')
      .flatMap(({ name, attribute, shape }) => {
        const value = object[name] ?? null;
        if (isUnknown(value) || (value === null && attribute.kind !== 'required')) return [];
        return issuesOf(name, attribute, shape, present(value, shape));
      });
  }

  /** The configured attributes; values may be unknown. */
  plannedConfig(object: CtyObject): PlannedMembers<ConfigOf<A>> {
    return this.#pick(object, ({ attribute }) => attribute.kind !== 'computed') as PlannedMembers<ConfigOf<A>>;
  }

  /** All attributes; values may be unknown. */
  planned(object: CtyObject): PlannedMembers<StateOf<A>> {
    return this.#pick(object, () => true) as PlannedMembers<StateOf<A>>;
  }

  /** @throws Error naming the attribute, when a value is unknown or does not fit the schema. */
  config(object: CtyObject): ConfigOf<A> {
    return this.#parse(object, ({ attribute }) => attribute.kind !== 'computed') as ConfigOf<A>;
  }

  /** @throws Error naming the attribute, when a value in the state does not fit the schema. */
  state(object: CtyObject): StateOf<A> {
    return this.#parse(object, () => true) as StateOf<A>;
  }

  /** The configured attributes in which two objects differ. */
  changed(before: CtyObject, after: CtyObject): readonly Entry[] {
    return this.entries.filter(
      ({ name, attribute }) => attribute.kind !== 'computed' && !isDeepStrictEqual(before[name], after[name]),
    );
  }

  #pick(object: CtyObject, wanted: (entry: Entry) => boolean): Record<string, unknown> {
    const picked = this.entries.filter(wanted);
    return Object.fromEntries(picked.map(({ name, shape }) => [name, present(object[name] ?? null, shape)]));
  }

  #parse(object: CtyObject, wanted: (entry: Entry) => boolean): Record<string, unknown> {
    const parsed = this.entries.filter(wanted).map((entry) => [entry.name, this.#parseOne(entry, object)] as const);
    return Object.fromEntries(parsed);
  }

  #parseOne({ name, attribute, shape }: Entry, object: CtyObject): unknown {
    const value = object[name] ?? null;
    if (value === null && attribute.kind === 'optional') return null;
    if (!isWhollyKnown(value)) throw new Error(`${this.name}.${name} is not known yet; expected a known value`);
    const given = present(value, shape);
    const [issue] = issuesOf(name, attribute, shape, given);
    if (!issue) return attribute.type.parse(given);
    throw new Error(`${this.name}: ${formatPath(issue.attribute?.steps ?? [])} is not valid. ${issue.detail}`);
  }
}

/** Replaces null, which stands for members that are not set: by the default, or by undefined for a zod optional. */
function present(value: CtyValue, shape: AttributeType): unknown {
  return withAbsentMembers(value, shape, isUnknown);
}

function asObject(value: CtyValue): CtyObject | null {
  if (value === null) return null;
  if (typeof value === 'object' && !Array.isArray(value) && !isUnknown(value)) return value as CtyObject;
  throw new Error('expected an object or null, received another value');
}
