import ipaddr from 'ipaddr.js';

/** A range of addresses of one family, both ends included. */
export interface AddressRange {
  readonly family: 4 | 6;
  readonly low: bigint;
  readonly high: bigint;
}

/** Reads `10.0.0.0/8`, `2001:db8::/32`, `10.0.0.1-10.0.0.9` or a single address; undefined for anything else. */
export function parseRange(text: string): AddressRange | undefined {
  const [first = '', last, ...others] = text.split('-');
  if (last !== undefined && others.length === 0) {
    const [low, high] = [parseV4(first.trim()), parseV4(last.trim())];
    return low === undefined || high === undefined || high < low ? undefined : { family: 4, low, high };
  }
  const [address = '', length, ...more] = text.trim().split('/');
  if (more.length > 0) return undefined;
  const family = address.includes(':') ? 6 : 4;
  const bits = family === 4 ? 32 : 128;
  const value = family === 4 ? parseV4(address) : parseV6(address);
  const prefix = length === undefined ? bits : /^\d{1,3}$/.test(length) ? Number(length) : Number.NaN;
  if (value === undefined || !(prefix >= 0 && prefix <= bits)) return undefined;
  const size = 1n << BigInt(bits - prefix);
  const low = (value / size) * size;
  return { family, low, high: low + size - 1n };
}

/** True for a range of at least half of all addresses: two halves are a way around a ban of `0.0.0.0/0`. */
export function isEverywhere({ family, low, high }: AddressRange): boolean {
  return high - low + 1n >= 1n << BigInt(family === 4 ? 31 : 127);
}

/** The IPv4 address with this number. */
export function ipv4Of(value: number): string {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes.join('.');
}

/** Leading zeros are decimal, as in Terraform. The library would read them as octal. */
function parseV4(text: string): bigint | undefined {
  const decimal = text.replace(/\b0+(?=\d)/g, '');
  return ipaddr.IPv4.isValidFourPartDecimal(decimal) ? numberOf(decimal) : undefined;
}

function parseV6(text: string): bigint | undefined {
  return ipaddr.IPv6.isValid(text) ? numberOf(text) : undefined;
}

function numberOf(address: string): bigint {
  return BigInt(`0x${Buffer.from(ipaddr.parse(address).toByteArray()).toString('hex')}`);
}
