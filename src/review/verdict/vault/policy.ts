// What a changed ACL policy means, for the policies of a stack and those of the provider `vault`.
import type { Effect } from '../../stack/row.js';
import type { Code } from '../catalogue.js';
import { type AclChange, compareAcls, parseAcl } from './acl.js';

interface Use {
  /** Who has the policy, as the subject of a sentence. */
  readonly holders: string;
  /** False for a new policy, which allows nothing until it is attached. */
  readonly isUsed: boolean;
}

type PolicyEffect = Effect & { readonly code: Code; readonly reason: string };

const MOST_RULES = 5;

/** None if both texts grant the same. */
export function policyEffects(before: string, after: string, { holders, isUsed }: Use): PolicyEffect[] {
  const [had, has] = [parseAcl(before), parseAcl(after)];
  if (!had || !has) return [{ code: 'QRV-VALUE-UNKNOWN', reason: 'the policy could not be read' }];
  const changes = compareAcls(had, has).filter(({ kind }) => isUsed || kind === 'escalation');
  const effect = (kind: AclChange['kind'], code: Code, reason: string): PolicyEffect[] => {
    const rules = [
      ...new Set(changes.filter((one) => one.kind === kind).map(({ what, path }) => `${what} on path "${path}"`)),
    ];
    const more = rules.length > MOST_RULES ? ` and ${rules.length - MOST_RULES} more` : '';
    const detail = `${rules.slice(0, MOST_RULES).join('; ')}${more}`;
    return rules.length === 0
      ? []
      : [{ code, reason, detail, ...(kind === 'loss' && { clients: `${holders} may lose ${detail}` }) }];
  };
  const grantsNothing = has.every(({ capabilities }) => capabilities.length === 0);
  return [
    ...effect('escalation', 'QRV-IAM-WILDCARD', 'the policy gives full access, or the means to get it'),
    ...effect('undenied', 'QRV-IAM-DENY-REMOVED', 'the policy no longer denies'),
    ...effect('gain', 'QRV-IAM-BROADENED', 'the policy allows more than before'),
    ...effect('loss', grantsNothing ? 'QRV-ACCESS-LOST' : 'QRV-ACCESS-NARROWED', `${holders} may lose access`),
  ];
}
