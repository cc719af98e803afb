import { createHash } from 'node:crypto';
import { hexSha256 } from '../../lib/index.js';
import type { Approval, AttributeChange, Change, Review } from '../model.js';
import { inOrder } from '../value/json.js';

/** Beginning of every fingerprint. `qrf1:` ignored masked values, rounded large numbers, and depended on wording. */
export const FINGERPRINT = 'qrf2:';

/** The parts of a review that say what an apply would do. */
export type PlanEffects = Pick<Review, 'changes' | 'drift' | 'outputs' | 'deferred' | 'actions'>;

/** One thing that an apply would do, in a form that can be compared between two plans. */
export interface CanonicalChange {
  readonly key: string;
  /** Written when it is needed: the bodies of a large plan fill more memory than the plan. */
  readonly body: () => string;
}

/**
 * Everything that a plan does, as sorted entries. Entries that do nothing are left out, and the order in the plan does
 * not matter. The masker has already removed the time of the plan.
 *
 * The entries contain masked values, so that nobody can try out secrets against a published fingerprint. They do not
 * contain the sentences that explain a change.
 */
export function canonicalChanges(review: PlanEffects): CanonicalChange[] {
  const entries = [
    ...review.changes
      .filter(({ kind }) => kind !== 'no-op')
      .map((change) => entry('change', nameOf(change), () => bodyOf(change))),
    ...review.drift.map((change) => entry('drift', nameOf(change), () => bodyOf(change))),
    ...review.outputs.map(({ name, kind, attributes }) =>
      entry('output', name, () => [kind, attributes.map(attributeBody)]),
    ),
    ...review.deferred.map(({ reason, change }) => entry('deferred', nameOf(change), () => [reason, bodyOf(change)])),
    ...review.actions.map(({ address, type, trigger, configuration }) =>
      entry('action', address, () => [type, trigger, configuration.map(attributeBody)]),
    ),
  ];
  return entries.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : a.body() < b.body() ? -1 : 1));
}

/**
 * Digest over the canonical changes. If the job had the approval key, a dash and a digest of the masked values follow,
 * so that fingerprints of one plan begin alike with and without the key.
 */
export function fingerprintOf(changes: readonly CanonicalChange[], approval: Approval | null): string {
  const hash = createHash('sha256');
  for (const { key, body } of changes) hash.update(`${key}\n${body()}\n`);
  hash.update(approval?.configuration ?? '');
  const open = `${FINGERPRINT}${hash.digest('hex')}`;
  if (approval === null || approval.key === null || approval.masked.length === 0) return open;
  const masked = hexSha256(JSON.stringify(approval.masked));
  return `${open}-${masked.slice(0, 32)}`;
}

/** Unique name of a change, as it is shown when two plans differ. */
export function nameOf({ address, deposed }: Pick<Change, 'address' | 'deposed'>): string {
  return deposed === null ? address : `${address} (deposed ${deposed})`;
}

/** Bodies consist of lists and texts in a fixed order, so that their JSON is canonical. */
function entry(what: string, name: string, contentOf: () => unknown): CanonicalChange {
  return { key: `${what} ${name}`, body: () => JSON.stringify(contentOf()) };
}

function bodyOf(change: Change): unknown {
  const { kind, order, previous_address, importing, attributes, replace_paths, omitted, omitted_digest } = change;
  const sorted = inOrder(attributes.map((attribute) => JSON.stringify(attributeBody(attribute))));
  return [kind, order, previous_address, importing, inOrder([...replace_paths]), sorted, omitted, omitted_digest];
}

function attributeBody({ path, action, before, after, unknown, sensitive }: AttributeChange): unknown {
  return [path, action, before, after, unknown, sensitive];
}
