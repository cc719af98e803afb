// The protobuf of snapshots. It is read from bytes that may end anywhere, as those of a stream do.

/** How many bits of a length one byte carries, and the bit that says that another byte follows. */
const BITS = 7;
const MORE = 0x80;
export const LONGEST_VARINT = 6;

/** The bytes of the field at this offset; null when it has another tag, or is incomplete. */
export function field(
  message: Buffer,
  at: number,
  tag: number,
): { readonly bytes: Buffer; readonly end: number } | null {
  const size = message[at] === tag ? varint(message, at + 1) : null;
  if (size === null || size.end + size.value > message.length) return null;
  const end = size.end + size.value;
  return { bytes: message.subarray(size.end, end), end };
}

/** Null when the number continues after these bytes. */
export function varint(bytes: Buffer, at: number): { readonly value: number; readonly end: number } | null {
  let value = 0;
  for (let index = 0; index < LONGEST_VARINT; index += 1) {
    const byte = bytes[at + index];
    if (byte === undefined) return null;
    value += (byte & (MORE - 1)) * 2 ** (BITS * index);
    if (byte < MORE) return { value, end: at + index + 1 };
  }
  return { value, end: at + LONGEST_VARINT };
}

export function encodeField(tag: number, bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.of(tag), encodeVarint(bytes.length), bytes]);
}

export function encodeVarint(value: number): Buffer {
  if (value < MORE) return Buffer.of(value);
  return Buffer.concat([Buffer.of((value % MORE) + MORE), encodeVarint(Math.floor(value / MORE))]);
}
