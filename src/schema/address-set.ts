import { ipv4Of, parseRange } from './address-range.js';

type Range = readonly [first: number, last: number];

const SIZE = 2 ** 32;

function rangesOf(text: string): Range[] {
  const range = parseRange(text);
  return range?.family === 4 ? [[Number(range.low), Number(range.high)]] : [];
}

/** An immutable set of IPv4 addresses. */
export class AddressSet {
  static readonly NONE = new AddressSet([]);
  static readonly ALL = new AddressSet([[0, SIZE - 1]]);

  /** @param ranges sorted, with gaps between them */
  private constructor(private readonly ranges: readonly Range[]) {}

  /** @param texts addresses, networks (CIDR), and ranges such as `10.0.0.1-10.0.0.9`. Any other text has no IPv4 address */
  static of(texts: readonly string[]): AddressSet {
    return AddressSet.merged(texts.flatMap(rangesOf));
  }

  /** Whether {@link of} can read this text. */
  static canParse(text: string): boolean {
    return parseRange(text)?.family === 4;
  }

  static union(sets: readonly AddressSet[]): AddressSet {
    return AddressSet.merged(sets.flatMap(({ ranges }) => ranges));
  }

  private static merged(ranges: readonly Range[]): AddressSet {
    const merged: [number, number][] = [];
    for (const [first, last] of ranges.toSorted((a, b) => a[0] - b[0])) {
      const previous = merged.at(-1);
      if (previous && first <= previous[1] + 1) previous[1] = Math.max(previous[1], last);
      else merged.push([first, last]);
    }
    return new AddressSet(merged);
  }

  /** The number of addresses. */
  get size(): number {
    return this.ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  }

  get isEmpty(): boolean {
    return this.ranges.length === 0;
  }

  get complement(): AddressSet {
    const starts = [0, ...this.ranges.map(([, last]) => last + 1)];
    const gaps = starts.map((start, at): Range => [start, (this.ranges[at]?.[0] ?? SIZE) - 1]);
    return new AddressSet(gaps.filter(([first, last]) => first <= last));
  }

  or(other: AddressSet): AddressSet {
    return AddressSet.union([this, other]);
  }

  and(other: AddressSet): AddressSet {
    return this.complement.or(other.complement).complement;
  }

  without(other: AddressSet): AddressSet {
    return this.complement.or(other).complement;
  }

  equals(other: AddressSet): boolean {
    return this.ranges.join() === other.ranges.join();
  }

  /** The fewest networks (CIDR) that have exactly these addresses, in ascending order. */
  get networks(): string[] {
    return this.ranges.flatMap(([first, last]) => {
      const networks: string[] = [];
      for (let start = first, size = SIZE; start <= last; start += size) {
        size = SIZE;
        while (start % size !== 0 || start + size - 1 > last) size /= 2;
        networks.push(`${ipv4Of(start)}/${32 - Math.log2(size)}`);
      }
      return networks;
    });
  }

  /** For messages: the first few networks. */
  toString(): string {
    const { networks } = this;
    return `${networks.slice(0, 6).join(', ')}${networks.length > 6 ? ` and ${networks.length - 6} more networks` : ''}`;
  }
}
