import { groupBy } from '../../../lib/index.js';
import type { Reviewed } from '../../changes/resource-change.js';
import { type PlanDocument, type ResourceChange, resourcesIn } from '../../plan/format.js';
import { grantOf } from '../../semantic/iam/grants.js';
import { field, isRecord, listField, stringField } from '../../value/json.js';
import { anyMarked, markOf } from '../../value/marks.js';
import { References, withoutKeys } from './references.js';

/** Attributes with the id of an account, under which others refer to it. */
const IDS = ['object_id', 'principal_id', 'unique_id', 'user_id', 'group_id', 'role_definition_id', 'id', 'arn'];

/** Attributes with the name that people know it by, best first. */
const NAMES = ['user_principal_name', 'display_name', 'email', 'name', 'username'];

/** Attributes by which other resources refer to an object. */
const IDENTITIES = [
  'id',
  'arn',
  'name',
  'bucket',
  'account_id',
  'email',
  'unique_id',
  'key_id',
  'function_name',
  'url',
];

/** Types that belong to another object and repeat its name. */
const PARTS =
  /_(?:policy|attachment|member|binding|rule|permission|association|block|configuration|acl|versioning|version)$/;

/**
 * What a change refers to: whether the object exists already, and what the configuration says.
 *
 * A permission for a role that the same plan creates is part of something new. The same permission for an existing role
 * weakens security.
 */
export class Surroundings {
  readonly #items: readonly Reviewed[];
  #created: ReadonlySet<string> | undefined;
  #blocks: ReadonlySet<string> | undefined;
  #addresses: ReadonlySet<string> | undefined;
  #names: ReadonlyMap<string, string> | undefined;
  #destroyed: ReadonlySet<string> | undefined;
  readonly #indexes = new Map<string, ReadonlyMap<string, readonly [number, ResourceChange][]>>();
  readonly #references: References;
  readonly #plan: PlanDocument;

  constructor(plan: PlanDocument, items: readonly Reviewed[]) {
    this.#plan = plan;
    this.#items = items;
    this.#references = new References(plan.configuration);
  }

  /** Every object of the plan, changed or not. */
  get all(): readonly ResourceChange[] {
    return this.#plan.resource_changes ?? [];
  }

  /**
   * The objects that have one of these keys, in the order of the plan.
   *
   * @param kind names `keysOf`, which is called once for each object, when that kind is first asked for
   */
  #withKeys(
    kind: string,
    keysOf: (one: ResourceChange) => readonly string[],
    keys: readonly string[],
  ): ResourceChange[] {
    const index = this.#indexes.get(kind) ?? groupBy(this.all.entries(), ([, one]) => keysOf(one));
    this.#indexes.set(kind, index);
    const found = new Set(keys.flatMap((key) => index.get(key) ?? []));
    return [...found].sort(([a], [b]) => a - b).map(([, one]) => one);
  }

  #instancesOf(blocks: readonly string[]): ResourceChange[] {
    return this.#withKeys('block', ({ address }) => [withoutKeys(address)], blocks);
  }

  /** True when this plan creates the objects that these attributes name. */
  isNew(raw: ResourceChange, attributes: readonly string[]): boolean {
    this.#created ??= namesOf(this.#items, 'create');
    const created = this.#created;
    return attributes.some((name) => {
      const names = namesIn(field(raw.change.after, name));
      if (names.length > 0) return names.every((text) => created.has(text));
      return anyMarked(markOf(raw.change.after_unknown, name)) && this.#comesFromNew(raw, name);
    });
  }

  /** For a value that is known only after the apply: false when it comes from a block that exists already. */
  #comesFromNew(raw: ResourceChange, attribute: string): boolean {
    this.#blocks ??= new Set(
      this.#items.filter(({ change }) => change.kind === 'create').map((item) => withoutKeys(item.raw.address)),
    );
    const created = this.#blocks;
    return this.#references
      .of(raw, attribute)
      .filter((address) => !address.includes('data.'))
      .every((address) => created.has(withoutKeys(address)));
  }

  /** The name that people know an id by, such as that of an account; undefined when the plan does not tell it. */
  nameOf(id: string): string | undefined {
    this.#names ??= namesById(this.#plan);
    return this.#names.get(id);
  }

  /** The name of the object that an attribute will refer to, where only the configuration tells it. */
  referredName(raw: ResourceChange, attributes: readonly string[]): string | undefined {
    const blocks = attributes.flatMap((name) => this.#references.of(raw, name));
    // A random suffix is a part of the name.
    const address = blocks.find((block) => !/(?:^|\.)random_/.test(block));
    if (address === undefined) return undefined;
    const [found] = this.#instancesOf([withoutKeys(address)]);
    return nameOf(found?.change.after) ?? address;
  }

  /** Addresses of the objects, changed or not, that have this name in one of these lists. */
  listing(name: string, attributes: readonly string[]): string[] {
    const listed = ({ change }: ResourceChange) =>
      attributes.flatMap((attribute) => listField(change.after, attribute)).filter((one) => typeof one === 'string');
    return this.#withKeys(`listed in ${attributes}`, listed, [name]).map(({ address }) => address);
  }

  /** True when this plan destroys an object that these attributes name. */
  isGoing({ change }: ResourceChange, attributes: readonly string[]): boolean {
    this.#destroyed ??= namesOf(this.#items, 'delete');
    const destroyed = this.#destroyed;
    return attributes.some((name) => namesIn(field(change.before, name)).some((text) => destroyed.has(text)));
  }

  /**
   * For a value that is known only after the apply: true when the configuration sets it, false when the cloud fills it in;
   * undefined when the plan does not hold the configuration.
   */
  isWritten(raw: ResourceChange, attribute: string): boolean | undefined {
    return this.#references.isSet(raw, attribute);
  }

  /** Addresses of the blocks that an attribute gets its value from, as far as the configuration tells them. */
  referred(raw: ResourceChange, attribute: string): string[] {
    return this.#references.of(raw, attribute);
  }

  /** The data source that an attribute gets its value from, also through variables of modules; else undefined. */
  sourceOf(raw: ResourceChange, attribute: string, type: string): ResourceChange | undefined {
    const blocks = this.#references.of(raw, attribute).filter((address) => address.includes(`data.${type}.`));
    if (blocks.length === 0) return undefined;
    const found = this.#instancesOf(blocks);
    return found.length === 1 ? found[0] : undefined;
  }

  /**
   * Texts for the object that one of these attributes names, before or after the change: its name, or the address that
   * the configuration refers to. Two attributes with a text in common name the same object.
   */
  objectsIn(raw: ResourceChange, attributes: readonly string[], side: 'before' | 'after' = 'after'): string[] {
    return attributes.flatMap((name) => {
      const known = namesIn(field(raw.change[side], name));
      if (side === 'before') return known;
      const blocks = this.#references.of(raw, name).filter((address) => !address.includes('data.'));
      return [...known, ...blocks.map((address) => this.#instanceOf(address, raw))];
    });
  }

  /** The instance that a reference without a key means: the only one, or the one with the key of the object itself. */
  #instanceOf(block: string, { index }: ResourceChange): string {
    if (index === null || index === undefined || block.endsWith(']')) return block;
    this.#addresses ??= new Set(this.all.map(({ address }) => address));
    return this.#addresses.has(block) ? block : `${block}[${JSON.stringify(index)}]`;
  }

  /** Objects of a type that belong to what these attributes name, or are it, and that stay or are created. */
  counterparts(raw: ResourceChange, attributes: readonly string[], type: RegExp): ResourceChange[] {
    const named = (one: ResourceChange) =>
      type.test(one.type) && isRecord(one.change.after)
        ? [...this.objectsIn(one, attributes), ...identitiesOf(one)]
        : [];
    return this.#withKeys(`${type} of ${attributes}`, named, [raw.address, ...this.objectsIn(raw, attributes)]);
  }
}

/** The texts by which others name an object. */
function identitiesOf({ address, change }: ResourceChange): string[] {
  return [address, ...['id', 'name', 'bucket'].flatMap((name) => stringField(change.after, name) ?? [])];
}

/** All names by which others can refer to the objects that are created or deleted. */
function namesOf(items: readonly Reviewed[], kind: 'create' | 'delete'): Set<string> {
  const names = new Set<string>();
  for (const { raw, change } of items) {
    if (change.kind !== kind || raw.mode === 'data' || PARTS.test(raw.type)) continue;
    const values = kind === 'create' ? raw.change.after : raw.change.before;
    // The ID of a new mount is its path.
    for (const name of raw.type.startsWith('vault_') ? [...IDENTITIES, 'path'] : IDENTITIES) {
      const value = stringField(values, name);
      if (value !== undefined && value !== '') names.add(value);
    }
  }
  return names;
}

/** Names in a reference: the text itself, and the account in `serviceAccount:name@project.iam.gserviceaccount.com`. */
function namesIn(value: unknown): string[] {
  const texts = (Array.isArray(value) ? value : [value]).filter((text) => typeof text === 'string' && text !== '');
  return texts.map((text: string) => /^serviceAccount:([^@]+)@/.exec(text)?.[1] ?? text);
}

/** The name that people know an object by; undefined when it has none. */
export function nameOf(values: unknown): string | undefined {
  return NAMES.map((name) => stringField(values, name)).find((text) => text !== undefined && text !== '');
}

/** Names of everything in the plan and in the state, by id. */
function namesById(plan: PlanDocument): ReadonlyMap<string, string> {
  const names = new Map<string, string>();
  const add = (type: string, values: unknown): void => {
    const name = nameOf(values);
    // What gives a role to somebody holds the id of that account, but is none.
    if (name === undefined || grantOf(type) !== undefined) return;
    for (const key of IDS) {
      const id = stringField(values, key);
      if (id !== undefined && id !== '') names.set(id, name);
    }
    // The account of a machine or an application has no name of its own.
    const [identity] = listField(values, 'identity');
    const account = stringField(identity, 'principal_id');
    if (account !== undefined && account !== '') names.set(account, name);
  };
  for (const resource of resourcesIn(field(plan.prior_state, 'values')))
    add(stringField(resource, 'type') ?? '', field(resource, 'values'));
  for (const { type, change } of plan.resource_changes ?? [])
    add(type, isRecord(change.after) ? change.after : change.before);
  return names;
}
