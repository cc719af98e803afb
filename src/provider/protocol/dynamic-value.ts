import { decode, ExtensionCodec, encode } from '@msgpack/msgpack';
import { type CtyType, type CtyValue, conform, Unknown } from './cty.js';
import type { DynamicValue } from './messages.js';

const extensionCodec = new ExtensionCodec();
for (const extension of [0, 12] as const) {
  extensionCodec.register({
    type: extension,
    encode: (value) => (value instanceof Unknown && value.extension === extension ? value.payload : null),
    decode: (payload) => new Unknown(extension, payload.slice()),
  });
}

/** Encodes a value as Terraform's MessagePack, with sorted keys so that equal values have equal bytes. */
export function encodeDynamicValue(value: unknown, type: CtyType): DynamicValue {
  const typed = conform(value, type, 'refuse');
  return { msgpack: encode(withDecimals(typed), { extensionCodec, sortKeys: true }) };
}

/** @throws Error when the bytes do not hold a value of the type. */
export function decodeDynamicValue(value: DynamicValue | null | undefined, type: CtyType): CtyValue {
  if (value?.msgpack?.length) {
    return conform(decode(value.msgpack, { extensionCodec, useBigInt64: true }), type, 'refuse');
  }
  if (value?.json?.length) return conform(JSON.parse(Buffer.from(value.json).toString('utf8')), type, 'refuse');
  return null;
}

/** An object whose attributes take any type. Each is null, unknown, or a pair of its type's JSON and its value. */
export type UntypedObject = Readonly<Record<string, Unknown | null | readonly [type: Uint8Array, value: unknown]>>;

export function encodeUntyped(object: UntypedObject | null): DynamicValue {
  return { msgpack: encode(object, { extensionCodec, sortKeys: true, useBigInt64: true }) };
}

export function decodeUntyped(value: DynamicValue | null | undefined): UntypedObject | null {
  if (!value?.msgpack?.length) return null;
  return decode(value.msgpack, { extensionCodec, useBigInt64: true }) as UntypedObject | null;
}

/** Sends fractions as decimal text: a double of 0.1 is not the 0.1 that Terraform read in the configuration. */
function withDecimals(value: CtyValue): unknown {
  if (typeof value === 'number') return Number.isInteger(value) ? value : String(value);
  if (typeof value !== 'object' || value === null || value instanceof Unknown) return value;
  if (Array.isArray(value)) return value.map(withDecimals);
  return Object.fromEntries(Object.entries(value).map(([key, element]) => [key, withDecimals(element)]));
}
