// Finds options that do not exist. `tsx` and JavaScript check no types, so a misspelt option would be ignored silently.
import { Annotations, TerraformVariable } from 'cdktf';
import type { Construct } from 'constructs';
import { diffChars } from 'diff';
import { UNKNOWN_OPTIONS } from '../../schema/resources/index.js';
import { pinned } from '../pinned.js';
import { explainingTokens, tokensIn } from './tokens.js';

/** Valid option names, nested like the options. `true` has none below it, and `*` stands for every key of a map. */
type Names = true | { readonly [name: string]: Names };

/** The unknown options of the calls that created a value. Factories have no scope in which they could warn. */
const REMEMBERED = new WeakMap<object, readonly string[]>();

/**
 * Runs the constructor of a construct, and warns of unknown options in its props and in the values that they hold.
 *
 * @param owner the construct's class, for the messages
 */
export function withOptionWarnings<T>(scope: Construct, owner: string, props: object, names: Names, build: () => T): T {
  const unknown = [...new Set(unknownIn(owner, props, names))];
  for (const message of unknown) Annotations.of(scope).addWarning(`${message}. The option is ignored`);
  if (unknown.length > 0) {
    // A review may have nothing but the plan. A variable is in the plan, and changes no resource.
    pinned(new TerraformVariable(scope, 'unknown-options', { default: unknown }), UNKNOWN_OPTIONS);
  }
  return explainingErrors(unknown, () => explainingTokens(tokensIn(owner, props), build));
}

/**
 * Wraps factory methods, so that their results remember unknown options for {@link withOptionWarnings}.
 *
 * @param methods the valid names of each method's arguments
 */
export function trackOptions(owner: string, target: object, methods: Readonly<Record<string, readonly Names[]>>): void {
  for (const [method, names] of Object.entries(methods)) {
    const original: (...args: unknown[]) => object = Reflect.get(target, method);
    Reflect.set(target, method, function (this: object, ...args: unknown[]) {
      const own = args.flatMap((value, index) => unknownIn(`${owner}.${method}`, value, names[index] ?? true));
      const tokens = args.flatMap((value) => tokensIn(`${owner}.${method}`, value));
      const result = explainingErrors(own, () => explainingTokens(tokens, () => original.apply(this, args)));
      REMEMBERED.set(result, [...(REMEMBERED.get(this) ?? []), ...own]);
      return result;
    });
  }
}

/** A misspelt option often causes the error that a required one is missing. */
function explainingErrors<T>(unknown: readonly string[], build: () => T): T {
  try {
    return build();
  } catch (error) {
    if (error instanceof Error && unknown.length > 0) error.message = [error.message, ...unknown].join('\n');
    throw error;
  }
}

/** One message for each unknown option. It quotes no value, which might be a secret. */
function unknownIn(owner: string, value: unknown, names: Names, path = ''): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  if (names === true) return REMEMBERED.get(value) ?? [];
  if (Array.isArray(value)) return value.flatMap((item, index) => unknownIn(owner, item, names, `${path}[${index}]`));
  return Object.entries(value).flatMap(([name, inner]) => {
    // Terraform and CDKTF would interpret some characters.
    const option = `${path}${path && '.'}${name.replace(/[^\p{L}\p{N}_/ -]/gu, '?')}`;
    const below = Object.hasOwn(names, name) ? names[name] : names['*'];
    if (below !== undefined) return unknownIn(owner, inner, below, option);
    return `${owner} has no option '${option}'; the nearest valid name is '${nearest(name, Object.keys(names))}'`;
  });
}

/** The most similar of the valid names. */
export function nearest(name: string, valid: readonly string[]): string | undefined {
  const distance = (other: string) => {
    const edits = diffChars(name, other, { ignoreCase: true }).filter(({ added, removed }) => added || removed);
    return edits.reduce((sum, { count }) => sum + count, 0) / (name.length + other.length);
  };
  return valid.toSorted((a, b) => distance(a) - distance(b))[0];
}
