/** A Terraform type in its own JSON encoding, as schemas carry it: `"string"`, `["list", "number"]`, `["object", {}]`. */
export type CtyType =
  | 'string'
  | 'number'
  | 'bool'
  | readonly ['list', CtyType]
  | readonly ['map', CtyType]
  | readonly ['object', Readonly<Record<string, CtyType>>];

/** A Terraform value. Objects hold every member of their type, null where nothing was set. */
export type CtyValue =
  | null
  | string
  | number
  | boolean
  | Unknown
  | readonly CtyValue[]
  | { readonly [name: string]: CtyValue };

export type CtyObject = { readonly [name: string]: CtyValue };

/**
 * A value that Terraform will only know after apply.
 *
 * It keeps the bytes it arrived with (a refinement such as "not null"), because a planned value must equal the
 * configured one to the byte.
 */
export class Unknown {
  constructor(
    /** MessagePack extension type: 0 plain, 12 refined. */
    readonly extension: 0 | 12 = 0,
    readonly payload: Uint8Array = new Uint8Array(1),
  ) {}
}

/** The plain unknown value. */
export const UNKNOWN = new Unknown();

export function isUnknown(value: unknown): value is Unknown {
  return value instanceof Unknown;
}

/** Whether nothing in the value is unknown. */
export function isWhollyKnown(value: unknown): boolean {
  if (isUnknown(value)) return false;
  if (typeof value !== 'object' || value === null) return true;
  return Object.values(value).every(isWhollyKnown);
}

/** {@link isWhollyKnown} as a type guard: `T` is the type that the planned value has once it is known. */
export function isKnownAs<T>(value: unknown): value is T {
  return isWhollyKnown(value);
}

/** Members that the type does not have are refused as our own typo, or dropped from another release's state. */
export type Leftovers = 'refuse' | 'drop';

/**
 * Converts an untyped value to a type: missing members become null, numbers may be decimal strings.
 *
 * @throws Error with the path, what was expected and what was received.
 */
export function conform(raw: unknown, type: CtyType, leftovers: Leftovers, where = 'value'): CtyValue {
  if (raw === null || raw === undefined) return null;
  if (isUnknown(raw)) return raw;
  if (type === 'number') return toNumber(raw, where);
  if (type === 'string' || type === 'bool') {
    if (typeof raw === (type === 'bool' ? 'boolean' : 'string')) return raw as string | boolean;
    throw mismatch(where, type, raw);
  }
  const [kind, inner] = type;
  if (kind === 'list') {
    if (!Array.isArray(raw)) throw mismatch(where, 'list', raw);
    return raw.map((element, index) => conform(element, inner, leftovers, `${where}[${index}]`));
  }
  if (typeof raw !== 'object' || Array.isArray(raw)) throw mismatch(where, kind, raw);
  if (kind === 'map') {
    const entries = Object.entries(raw).map(([key, element]) => [
      key,
      conform(element, inner, leftovers, `${where}[${JSON.stringify(key)}]`),
    ]);
    return Object.fromEntries(entries);
  }
  return toObject(raw, inner, leftovers, where);
}

function toObject(
  raw: object,
  members: Readonly<Record<string, CtyType>>,
  leftovers: Leftovers,
  where: string,
): CtyObject {
  const source: Readonly<Record<string, unknown>> = { ...raw };
  const surplus = Object.keys(source).find((name) => !Object.hasOwn(members, name));
  if (surplus !== undefined && leftovers === 'refuse') {
    throw new Error(`${where}.${surplus} is not in the schema; expected only ${Object.keys(members).join(', ')}`);
  }
  return Object.fromEntries(
    Object.entries(members).map(([name, type]) => [name, conform(source[name], type, leftovers, `${where}.${name}`)]),
  );
}

/** Terraform's numbers are decimals of any length, ours are doubles: numbers that would lose digits are refused. */
function toNumber(raw: unknown, where: string): number {
  const value = typeof raw === 'string' ? Number(raw) : raw;
  const isLossless = typeof raw !== 'string' || significand(raw) === significand(String(value));
  if (typeof value === 'bigint' || Number.isInteger(value)) {
    if (Number.isSafeInteger(Number(value))) return Number(value) + 0;
  } else if (typeof value === 'number' && Number.isFinite(value) && isLossless) {
    return value;
  }
  throw mismatch(where, 'number that fits a double', raw);
}

/** The digits of a decimal without zeros at either end, which are the same for all spellings of a number. */
function significand(decimal: string): string {
  const [digits = ''] = decimal.toLowerCase().split('e');
  return digits.replace(/[^0-9]/g, '').replace(/^0+|0+$/g, '');
}

function mismatch(where: string, expected: string, raw: unknown): Error {
  const received = Array.isArray(raw) ? 'list' : typeof raw === 'object' ? 'object' : `${typeof raw} ${String(raw)}`;
  return new Error(`${where} has the wrong type: expected ${expected}, received ${received}`);
}
