import { faultProblem } from '../../node-faults.js';
import { nodeOf } from '../context.js';
import { held, type Stage, waitFor } from '../decision.js';

/** A leader that cannot write its audit log rejects every login. Its agent hands over if another node is ready. */
export const awaitAudit: Stage = (ctx) => {
  const { leader, observed, desired } = ctx;
  if (leader === null || observed.cluster?.membership !== null) return null;
  const fault = nodeOf(ctx, leader).report?.faults.find(({ kind }) => kind === 'audit');
  if (fault === undefined) return null;
  const { code, message, fix } = faultProblem(fault, { id: leader }, desired.environment);
  return waitFor(ctx, {
    phase: 'preflight',
    until: 'new-leader',
    nodes: [leader],
    reason: `${leader} cannot write its audit log: another node takes over`,
    patience: desired.timing.hang,
    late: () => held(code, `${message}. No other node took over.`, fix),
  });
};
