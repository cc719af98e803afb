// A Terraform variable or attribute is a token during synthesis: a huge number, a text or an object in place of its value.
import { Token } from 'cdktf';

/** An option whose value only Terraform knows. */
export interface TokenOption {
  /** For example `HaCluster: nodes`. */
  readonly option: string;
  /** As an error would quote it. */
  readonly text: string;
}

/** These decide which resources exist, and no other check would notice a token. */
const STRUCTURAL = /[ .](?:reads|instanceConnect|outboundHttps|tpm|remote|zones)$/;

/** The tokens in an argument, and in its plain objects and lists. */
export function tokensIn(owner: string, value: unknown, path = ''): TokenOption[] {
  if (Token.isUnresolved(value)) return [{ option: `${owner}: ${path || 'the argument'}`, text: String(value) }];
  if (Array.isArray(value)) return value.flatMap((item, index) => tokensIn(owner, item, `${path}[${index}]`));
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return [];
  return Object.entries(value).flatMap(([name, inner]) => tokensIn(owner, inner, `${path}${path && '.'}${name}`));
}

/** Runs a constructor or a factory. Many options do take tokens, so one is blamed only if that fails. */
export function explainingTokens<T>(tokens: readonly TokenOption[], build: () => T): T {
  const structural = tokens.find(({ option }) => STRUCTURAL.test(option));
  if (structural) throw new Error(mustBeKnown(structural));
  try {
    return build();
  } catch (error) {
    if (!(error instanceof Error) || tokens.length === 0) throw error;
    const quoted = tokens.find(({ text }) => error.message.includes(text));
    const names = tokens.map(({ option }) => option).join(', ');
    error.message = quoted
      ? mustBeKnown(quoted)
      : `${error.message}\nThese options are Terraform variables or attributes, which have no value at synthesis: ${names}`;
    throw error;
  }
}

function mustBeKnown({ option }: TokenOption): string {
  return `${option} must be known at synthesis, but is a token: a Terraform variable or attribute. Write its value into the stack, or read it from the context in cdktf.json`;
}
