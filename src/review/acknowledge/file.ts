import * as z from 'zod';
import { QuorateError } from '../../schema/index.js';
import type { Masker } from '../mask/masker.js';
import { say } from '../mask/safe-text.js';
import type { Finding } from '../model.js';
import { globCovers } from '../semantic/iam/glob.js';
import { CATALOGUE } from '../verdict/catalogue.js';
import { findingOf } from '../verdict/draft.js';

/** Name of the acknowledgement file in the project's root. */
export const ACKNOWLEDGEMENT_FILE = 'review-acknowledgements.json';

const isoDate = z
  .string()
  .regex(/^\d{4}-\d{2}-\d{2}$/, 'expected a day such as 2027-01-31')
  .refine((day) => !Number.isNaN(Date.parse(day)), 'there is no such day');

const entry = z.strictObject({
  code: z.string().refine((code) => Object.hasOwn(CATALOGUE, code), 'there is no finding with this code'),
  /** Exact address, or a pattern with `*`. @default only findings about the plan as a whole */
  address: z.string().min(1).optional(),
  /** @default every environment */
  environment: z.string().min(1).optional(),
  reason: z.string().min(10, 'a reason of at least 10 characters is expected: somebody will read it in a year'),
  by: z.string().min(1).optional(),
  /** Last day on which the acknowledgement counts. */
  expires: isoDate,
});

const file = z.strictObject({ acknowledgements: z.array(entry) });

/** One entry of the file: a finding that somebody accepted. */
export type AcknowledgementEntry = z.infer<typeof entry>;

/**
 * Reads the acknowledgement file of a repository.
 *
 * @throws QuorateError `QRT-REVIEW-ACK` naming the broken entry: a mistyped acknowledgement must not be ignored.
 */
export function parseAcknowledgements(text: string, name: string): AcknowledgementEntry[] {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw broken(name, 'it is not JSON');
  }
  const parsed = file.safeParse(json);
  if (parsed.success) return parsed.data.acknowledgements;
  const issue = parsed.error.issues[0];
  throw broken(name, `${issue?.path.join('.') || 'the file'}: ${issue?.message ?? 'unreadable'}`);
}

function broken(name: string, what: string): QuorateError {
  return new QuorateError(
    'QRT-REVIEW-ACK',
    `cannot read the acknowledgements in ${name}: ${what}`,
    'Each entry needs "code", "reason" and "expires", and may have "address", "environment" and "by"; see docs/guides/reviews.md.',
  );
}

/** Marks the findings that somebody accepted; expired acknowledgements are reported and do not count. */
export function acknowledge(
  findings: readonly Finding[],
  entries: readonly AcknowledgementEntry[],
  environment: string | null,
  now: Date,
  masker: Masker,
): Finding[] {
  const today = now.toISOString().slice(0, 10);
  const expired = new Set<AcknowledgementEntry>();
  const marked = findings.map((finding): Finding => {
    const matching = entries.filter((entry) => matches(entry, finding, environment));
    const valid = matching.find(({ expires }) => expires >= today);
    if (valid === undefined) {
      for (const entry of matching) expired.add(entry);
      return finding;
    }
    const by = valid.by === undefined ? null : masker.text(valid.by);
    return { ...finding, acknowledged: { reason: masker.text(valid.reason), by, expires: valid.expires } };
  });
  const notes = [...expired].map(({ code, expires, address }) =>
    findingOf({
      code: 'QRV-ACK-EXPIRED',
      title: say`the acknowledgement of ${masker.text(code)} expired on ${masker.text(expires)}`,
      fix: say`Renew it with a new reason and date, or remove the cause.`,
      ...(address === undefined ? {} : { address: masker.text(address) }),
    }),
  );
  return [...marked, ...notes];
}

function matches(entry: AcknowledgementEntry, finding: Finding, environment: string | null): boolean {
  // Terraform cannot apply a refused plan, whoever accepts it.
  if (entry.code !== finding.code || finding.code === 'QRV-PLAN-REFUSED') return false;
  if (entry.environment !== undefined && entry.environment !== environment) return false;
  if (finding.address === null) return entry.address === undefined;
  // Brackets of for_each keys are ordinary characters; only * is special.
  return entry.address !== undefined && globCovers(entry.address, finding.address);
}
