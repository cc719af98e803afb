import { type Decision, step } from '../decision.js';
import { nodeOf, type Situation } from '../situation.js';

/**
 * Whether a joiner that is not wanted any more never got its first log. Such a node has to be wiped before it is
 * removed, or its own `retry_join` would bring it back forever.
 */
export function hasFailedJoin(situation: Situation, id: string): boolean {
  const { report } = nodeOf(situation, id);
  return !situation.voters.includes(id) && report?.hasData === true && report.shares === 0;
}

export function resetFailedJoin(node: string): Decision {
  return step(
    'retire',
    { type: 'reset', node, member: true },
    `${node} never finished joining and is not in the stack`,
  );
}
