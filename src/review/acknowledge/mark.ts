// Which findings an acknowledgement settles.
import { nameOf } from '../fingerprint/offline.js';
import type { Masker } from '../mask/masker.js';
import { say } from '../mask/safe-text.js';
import type { Finding, Review } from '../model.js';
import { findingOf } from '../verdict/draft.js';
import { type AcknowledgementEntry, dayOf, whyTooBroad } from './file.js';

/** Marks the findings that somebody accepted. An entry that is expired or too broad does not count, and gets a note. */
export function acknowledge(
  findings: readonly Finding[],
  entries: readonly AcknowledgementEntry[],
  environment: string | null,
  now: Date,
  masker: Masker,
): Finding[] {
  const excessOf = (entry: AcknowledgementEntry) =>
    entry.environment === undefined && environment !== null ? 'specifies no environment' : whyTooBroad(entry, now);
  const own = entries.filter((entry) => entry.environment === undefined || entry.environment === environment);
  const valid = own.filter((entry) => excessOf(entry) === null && entry.expires >= dayOf(now));
  const marked = findings.map((finding): Finding => {
    const entry = valid.find((one) => matches(one, finding));
    if (entry === undefined) return finding;
    const by = masker.optional(entry.by);
    return { ...finding, acknowledged: { reason: masker.text(entry.reason), by, expires: entry.expires } };
  });
  const open = marked.filter(({ acknowledged }) => acknowledged === null);
  const notes = own.flatMap((entry) => {
    const excess = excessOf(entry);
    const subject = say`the acknowledgement of ${masker.text(entry.code)}`;
    const where = entry.address === undefined ? {} : { address: masker.text(entry.address) };
    if (excess !== null && open.some(({ code }) => code === entry.code)) {
      const title = say`${subject} does not count: it ${masker.text(excess)}`;
      return findingOf({ code: 'QRV-ACK-IGNORED', title, fix: say`Narrow it in a change of its own.`, ...where });
    }
    if (!open.some((finding) => matches(entry, finding))) return [];
    const title = say`${subject} expired on ${masker.text(entry.expires)}`;
    const fix = say`Renew it with a new reason and date, or remove the cause.`;
    return findingOf({ code: 'QRV-ACK-EXPIRED', title, fix, ...where });
  });
  return [...marked, ...notes];
}

/** Terraform cannot apply a refused plan, whoever accepts it. And no acknowledgement may admit further ones. */
const NEVER_ACKNOWLEDGED = ['QRV-PLAN-REFUSED', 'QRV-REVIEW-CHANGED'];

function matches({ code, address }: AcknowledgementEntry, finding: Finding): boolean {
  return code === finding.code && !NEVER_ACKNOWLEDGED.includes(code) && (address ?? null) === finding.address;
}

/**
 * The entries that count when an approved review is deployed. By then the change is merged, with any entry that it has
 * added. So only those count that lift a block, as they did in that review; every other finding is shown as open.
 */
export function reliedOnBy(approved: Review, entries: readonly AcknowledgementEntry[]): AcknowledgementEntry[] {
  const lifted = approved.findings.filter(({ severity, acknowledged }) => severity === 'blocked' && acknowledged);
  return entries.filter(({ code, address = null }) =>
    lifted.some((finding) => finding.code === code && nameOf(finding) === nameOf({ address })),
  );
}
