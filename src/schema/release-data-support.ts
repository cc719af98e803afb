// The release data that is kept by hand: when upstream support ends for what Quorate installs, pins or runs on.
// docs/engine-notes.md has the sources. The dates of operating systems are in protocol/system.ts, where agents read them.
import { isBefore } from './versions.js';

/** The day on which the sources were current. */
export const SUPPORT_AS_OF = '2027-01-02';

/** The last day of support (UTC) of each release series. Null while upstream supports it and has announced no end. */
const LAST_DAYS = {
  'Node.js': {
    '20': '2026-04-30',
    '21': '2024-06-01',
    '22': '2027-04-30',
    '23': '2025-06-01',
    '24': '2028-04-30',
    '25': '2026-06-01',
    '26': '2029-04-30',
  },
  OpenTofu: { '1.11': '2026-08-01', '1.12': '2027-02-01', '1.13': '2027-08-01' },
  // A series ends with the release of the second one after it.
  Terraform: { '1.15': '2026-10-21', '1.16': null, '1.17': null },
} as const;

export type Product = keyof typeof LAST_DAYS;

const seriesOf = (product: Product): [string, string | null][] => Object.entries(LAST_DAYS[product]);

/** The last day of a version's support. Null if no end is announced, undefined if its series has no entry. */
export function lastDayOfSupport(product: Product, version: string): string | null | undefined {
  return seriesOf(product).find(([series]) => `${version}.`.startsWith(`${series}.`))?.[1];
}

/**
 * Whether upstream supports a version. One that is newer than the data counts as supported, an older one does not.
 *
 * @param now milliseconds since 1970
 */
export function isSupported(product: Product, version: string, now: number): boolean {
  const last = lastDayOfSupport(product, version);
  if (last === undefined) return seriesOf(product).some(([series]) => isBefore(series, version, 2));
  return last === null || new Date(now).toISOString().slice(0, 10) <= last;
}

/** The known series that upstream supports, newest first. @param now milliseconds since 1970 */
export function supportedSeries(product: Product, now: number): string[] {
  const known = seriesOf(product).map(([series]) => series);
  return known.filter((series) => isSupported(product, series, now)).toReversed();
}

/** For a version that is not supported: "Node.js 20.20.2 gets no security updates after 2026-04-30". */
export function describeUnsupported(product: Product, version: string): string {
  const last = lastDayOfSupport(product, version);
  return `${product} ${version} gets no security updates ${last ? `after ${last}` : 'any more'}`;
}
