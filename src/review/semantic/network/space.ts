import { hexSha256 } from '../../../lib/index.js';
import { type AddressRange, parseRange } from '../../../schema/index.js';
import { remembered } from '../../value/remembered.js';

/** Numbers from `low` to `high`, both included. */
export interface Span {
  readonly low: bigint;
  readonly high: bigint;
}

/**
 * Traffic as a box: protocol, peer, port, target and source port. Rules are boxes, too, so that one rule can be cut out
 * of another one.
 */
export type Box = readonly Span[];

/** A point for each name: groups, tags, prefix lists. Nobody can find two names with the same point. */
const pointOf = remembered((name): bigint => BigInt(`0x${hexSha256(name).slice(0, 40)}`));

/** Behind all names come the addresses of both families: `0.0.0.0/0` covers every name, as groups have such addresses. */
const V4 = 1n << 160n;
const V6 = V4 + (1n << 32n);
const END = V6 + (1n << 128n) - 1n;

/** Everything at one end of the traffic. */
export const EVERYTHING: Span = { low: 0n, high: END };

const EVERY_V4 = (1n << 32n) - 1n;

/** The machines that a text names: an address range, a group, a tag. */
export function machinesIn(text: string, range: AddressRange | undefined = parseRange(text)): Span {
  if (/^(?:\*|any)$/i.test(text)) return EVERYTHING;
  if (range === undefined) return { low: pointOf(text), high: pointOf(text) };
  if (range.family === 6) return { low: V6 + range.low, high: V6 + range.high };
  // Groups and tags stand for machines with such addresses; the word "Internet" leaves out one's own.
  const withNames = range.high - range.low === EVERY_V4 && /^\d/.test(text);
  return { low: withNames ? 0n : V4 + range.low, high: V4 + range.high };
}

/** True when the spans together hold a quarter of all addresses of a family: what is left when others are cut out. */
export function holdMany(spans: readonly Span[]): boolean {
  const inOrder = [...spans].sort((a, b) => (a.low < b.low ? -1 : 1));
  return [
    { low: V4, high: V6 - 1n },
    { low: V6, high: END },
  ].some((family) => {
    let covered = 0n;
    let next = family.low;
    for (const { low, high } of inOrder) {
      const [from, to] = [larger(low, next), smaller(high, family.high)];
      if (from > to) continue;
      covered += to - from + 1n;
      next = to + 1n;
    }
    return covered * 4n >= family.high - family.low;
  });
}

/** A protocol by its name or number. */
export function protocolSpan(protocol: string): Span {
  return protocol === 'all' ? EVERYTHING : machinesIn(`protocol ${protocol}`, undefined);
}

/** The parts of the boxes outside `cutter`: at most two for each side of a box. */
export function outside(boxes: readonly Box[], cutter: Box): readonly Box[] {
  // Most rules have nothing to do with each other.
  return boxes.some((box) => overlap(box, cutter)) ? boxes.flatMap((box) => partsOf(box, cutter)) : boxes;
}

function partsOf(box: Box, cutter: Box): Box[] {
  if (!overlap(box, cutter)) return [box];
  const parts: Box[] = [];
  const rest = [...box];
  box.forEach((span, side) => {
    const { low, high } = cutter[side] ?? EVERYTHING;
    if (low > span.low) parts.push(replaced(rest, side, { low: span.low, high: low - 1n }));
    if (high < span.high) parts.push(replaced(rest, side, { low: high + 1n, high: span.high }));
    rest[side] = { low: larger(low, span.low), high: smaller(high, span.high) };
  });
  return parts;
}

/** What is in both boxes. */
export function inside(box: Box, other: Box): Box | undefined {
  if (!overlap(box, other)) return undefined;
  return box.map((span, side) => {
    const { low, high } = other[side] ?? EVERYTHING;
    return { low: larger(low, span.low), high: smaller(high, span.high) };
  });
}

function overlap(box: Box, other: Box): boolean {
  for (let side = 0; side < box.length; side += 1) {
    const [own, span] = [box[side] ?? EVERYTHING, other[side] ?? EVERYTHING];
    if (span.low > own.high || own.low > span.high) return false;
  }
  return true;
}

function replaced(box: Box, side: number, span: Span): Box {
  return box.map((own, index) => (index === side ? span : own));
}

function larger(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}

function smaller(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}
