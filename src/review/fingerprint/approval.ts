import { createHmac } from 'node:crypto';
import { hexSha256 } from '../../lib/index.js';
import type { Reviewed } from '../changes/resource-change.js';
import type { SafeText } from '../mask/safe-text.js';
import type { Approval, AttributeChange, Review } from '../model.js';
import type { PlanDocument } from '../plan/format.js';
import { canonical, equal } from '../value/equal.js';
import { field, isRecord } from '../value/json.js';
import { hides } from '../value/show.js';
import { CATALOGUE } from '../verdict/catalogue.js';
import { nameOf } from './canonical.js';

/** Raise this when a rule reports a finding on other evidence. {@link RULES} covers new findings and severities. */
const GENERATION = 7;

const JUDGED = Object.entries(CATALOGUE).map(([code, { severity }]) => `${code} ${severity}`);

/** Version of the rules. After a change, plans need a new approval: the new rules may find something undecided. */
export const RULES = `${GENERATION}-${hexSha256(JUDGED.sort().join()).slice(0, 8)}`;

/**
 * What an approval covers besides the readable changes: masked values, as digests that only holders of the key can
 * make. With ordinary digests, everybody who sees the report could try out passwords.
 */
export function approvalOf(
  plan: PlanDocument,
  items: readonly Reviewed[],
  { outputs, deferred, actions }: Pick<Review, 'outputs' | 'deferred' | 'actions'>,
  key: string | undefined,
): Approval {
  const masked: { what: SafeText; digest: string | null }[] = [];
  const add = (what: string, attributes: readonly AttributeChange[], omitted: number, value: () => unknown) => {
    // Omitted attributes can be masked as well. Old values do not matter, because the apply does not set them.
    if (omitted === 0 && !attributes.some(({ after }) => after !== null && hides(after))) return;
    masked.push({
      what: what as SafeText,
      digest: key === undefined ? null : digest(key, what, value(), plan.timestamp),
    });
  };
  for (const { raw, change } of items) {
    const { omitted, attributes } = change;
    if (change.kind !== 'delete' && change.kind !== 'forget')
      add(`change ${nameOf(change)}`, attributes, omitted, () => applied(raw.change.before, raw.change.after));
  }
  for (const { name, attributes } of outputs) {
    add(`output ${name}`, attributes, 0, () => Object.values(plan.output_changes ?? {}).map(({ after }) => after));
  }
  for (const { change } of deferred) {
    add(`deferred ${nameOf(change)}`, change.attributes, change.omitted, () => plan.deferred_changes);
  }
  for (const { address, configuration } of actions) {
    add(`action ${address}`, configuration, 0, () => plan.action_invocations);
  }
  masked.sort((a, b) => (a.what < b.what ? -1 : 1));
  return { rules: RULES, key: key === undefined ? null : digest(key, 'name of the key', null).slice(0, 8), masked };
}

/** The attributes that the apply changes, with their new values. */
function applied(before: unknown, after: unknown): unknown {
  if (!isRecord(after)) return after;
  const names = Object.keys(after).filter((name) => !equal(field(before, name), after[name]));
  return names.map((name) => [name, after[name]]);
}

function digest(key: string, what: string, value: unknown, time?: string | null): string {
  const text = canonical([what, value]);
  return createHmac('sha256', key)
    .update(time ? text.replaceAll(time, '') : text)
    .digest('hex')
    .slice(0, 32);
}
