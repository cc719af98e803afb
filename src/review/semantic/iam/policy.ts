import { tryParseJson } from '../../../lib/index.js';
import { canonical } from '../../value/equal.js';
import { isRecord, type JsonRecord } from '../../value/json.js';

/** Principals, actions or resources: a list that applies, or a list of exceptions (`NotAction` and the like). */
export interface Selector {
  readonly except: boolean;
  /** As written, for readers. */
  readonly values: readonly string[];
  /** The same in the form that is compared: actions in lower case, because AWS ignores their case. */
  readonly match: readonly string[];
}

/** A condition: operator and key in lower case, values sorted; the name as it was written. */
export interface Condition {
  readonly name: string;
  readonly operator: string;
  readonly key: string;
  readonly values: readonly string[];
}

/** A statement in one standard form, however it was written. */
export interface Statement {
  readonly allows: boolean;
  /** `AWS:arn…`, `Service:…`; the policy of an identity names none, which counts as everybody. */
  readonly principals: Selector;
  /** True when the statement names principals, as policies of resources do. */
  readonly namesPrincipals: boolean;
  readonly actions: Selector;
  readonly resources: Selector;
  readonly conditions: readonly Condition[];
}

/** Reads a policy document from text or JSON; undefined for anything else. */
export function parsePolicy(value: unknown): readonly Statement[] | undefined {
  const document = typeof value === 'string' ? tryParseJson(value) : value;
  if (!isRecord(document) || !('Statement' in document)) return undefined;
  const statements = asList(document['Statement']);
  if (!statements.every(isRecord)) return undefined;
  return statements.map(parseStatement);
}

function parseStatement(raw: JsonRecord): Statement {
  return {
    allows: raw['Effect'] !== 'Deny',
    principals: selector(raw, 'Principal', principalsOf, ['*']),
    namesPrincipals: raw['Principal'] !== undefined || raw['NotPrincipal'] !== undefined,
    actions: selector(raw, 'Action', texts, [], (text) => text.toLowerCase()),
    resources: selector(raw, 'Resource', texts, ['*']),
    conditions: conditionsOf(raw['Condition']),
  };
}

function selector(
  raw: JsonRecord,
  name: string,
  read: (value: unknown) => string[],
  fallback: string[],
  match: (text: string) => string = (text) => text,
): Selector {
  const except = raw[`Not${name}`] !== undefined;
  const given = except ? raw[`Not${name}`] : raw[name];
  const written = new Map((given === undefined ? fallback : read(given)).map((text) => [match(text), text]));
  const keys = [...written.keys()].sort();
  return { except, values: keys.map((key) => written.get(key) ?? key), match: keys };
}

function principalsOf(value: unknown): string[] {
  if (!isRecord(value)) return texts(value).map((text) => (text === '*' ? '*' : `AWS:${text}`));
  return Object.keys(value).flatMap((type) =>
    texts(value[type]).map((text) => (text === '*' && type === 'AWS' ? '*' : `${type}:${accountOf(text)}`)),
  );
}

/** AWS accepts the number of an account or the ARN of its root. Both mean the account. */
function accountOf(text: string): string {
  return /^arn:aws[a-z-]*:iam::(\d{12}):root$/.exec(text)?.[1] ?? text;
}

function conditionsOf(value: unknown): Condition[] {
  if (!isRecord(value)) return [];
  const found = Object.keys(value).flatMap((operator) => {
    const block = value[operator];
    if (!isRecord(block)) return [];
    return Object.keys(block).map((key) => ({
      name: `${key} ${operator}`,
      operator: operator.toLowerCase(),
      key: key.toLowerCase(),
      values: unique(texts(block[key])),
    }));
  });
  return found.sort((a, b) => (conditionKey(a) < conditionKey(b) ? -1 : 1));
}

function texts(value: unknown): string[] {
  return asList(value).map((item) => (typeof item === 'string' ? item : canonical(item)));
}

function asList(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [value];
}

function unique(values: readonly string[]): string[] {
  return [...new Set(values)].sort();
}

function conditionKey({ operator, key, values }: Condition): string {
  return canonical([operator, key, values]);
}

/** A key that is equal for statements with the same meaning, regardless of order and case. */
export function statementKey({ allows, principals, actions, resources, conditions }: Statement): string {
  const parts = [principals, actions, resources].map(({ except, match }) => [except, match]);
  return canonical([allows, parts, conditions.map(conditionKey)]);
}
