import { deployCommand } from '../../../schema/index.js';
import type { Desired, Observed, PlanProblem } from '../../model/index.js';
import { list, type PlanContext } from '../context.js';
import { type Decision, held, together } from '../decision.js';

/** Unseals nodes of a Shamir cluster, or says that people are needed. */
export function unsealOrHold({ desired, observed }: PlanContext, nodes: readonly string[]): Decision {
  const unseal = desired.unattendedUnseal
    ? together(
        'unseal',
        nodes,
        (node) => ({ type: 'unseal', node }),
        (node) => `${node} is sealed and this environment keeps its own key`,
      )
    : null;
  if (unseal !== null) return unseal;
  const { code, message, fix } = sharesNeeded(desired, observed, nodes);
  return held(code, message, fix);
}

/** The sentence that tells share holders how to unseal. @param target the arguments of `quorate unseal` */
export function unsealAdvice(custody: Observed['custody'], target: string): string {
  if (custody.state === 'confirmed' && custody.hasPlainShares)
    return `Each share holder runs \`npx quorate unseal ${target}\` and enters their share from before the adoption.`;
  return `Each share holder runs \`gpg --decrypt SHARE | npx quorate unseal ${target}\`.`;
}

/** Says that these nodes wait for people, and what each of them has to type. */
export function sharesNeeded(
  { environment, holders }: Desired,
  { custody }: Observed,
  nodes: readonly string[],
): PlanProblem {
  const code = 'QRT-UNSEAL-NEEDED';
  const unseal = `${unsealAdvice(custody, environment)} Then run \`${deployCommand(environment)}\`.`;
  if (custody.state === 'reply') {
    return {
      code,
      message: `The new cluster is initialized and waits for its share holders${holders ? `: ${holders}` : ''}.`,
      fix: `Hand out the shares: \`npx quorate keys export ${environment} --to shares\`. ${unseal}`,
    };
  }
  return {
    code,
    message: `${list(nodes)} ${nodes.length === 1 ? 'is' : 'are'} sealed, and people hold the shares.`,
    fix: unseal,
  };
}
