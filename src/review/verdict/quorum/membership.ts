import type { MembershipPlan } from '../../fleet/index.js';
import type { Masker } from '../../mask/masker.js';
import { say } from '../../mask/safe-text.js';
import { listField } from '../../value/json.js';
import type { Draft } from '../draft.js';
import { type QuorumContext, quorumOf } from './context.js';

/** Clusters of this size and more are expected to survive the loss of one voter at every moment. */
const REDUNDANT = 3;

/** Findings about the steps that the convergence has planned. */
export function membershipFindings(ctx: QuorumContext, masker: Masker): Draft[] {
  const { cluster, converges, arriving, leaving, votersBefore } = ctx;
  if (cluster === undefined || !converges) return [];
  const address = masker.text(cluster.raw.address);
  const moves = arriving.length > 0 || leaving.length > 0;
  const { membershipPlan } = cluster;
  if (membershipPlan.state === 'unknown' || (membershipPlan.state === 'none' && moves)) {
    return [
      {
        code: 'QRV-QUORUM-UNKNOWN',
        address,
        title: say`cannot tell whether quorum is kept: the membership plan is not known`,
        fix: say`Fix what the plan warns about, such as nodes that cannot be reached, and plan again.`,
      },
    ];
  }
  if (membershipPlan.state === 'none') return [];
  // Machines that were kept for their snapshots have left the cluster already.
  const haveLeft = listField(cluster.raw.change.before, 'stranded_snapshots').length > 0;
  if (membershipPlan.steps.length === 0 && leaving.length > 0 && !haveLeft) {
    const title = say`cannot tell whether quorum is kept: machines go and the membership plan is empty`;
    return [{ code: 'QRV-QUORUM-UNKNOWN', address, title }];
  }
  // A cluster that is bootstrapped or grows from a single node has no redundancy that it could lose.
  if (votersBefore !== null && votersBefore < REDUNDANT) return [];
  const worst = membershipPlan.steps.reduce<Step | undefined>(
    (lowest, step) => (lowest === undefined || toleranceOf(step) < toleranceOf(lowest) ? step : lowest),
    undefined,
  );
  if (worst === undefined || votersBefore === null) return [];
  // Voters that were lost before the plan are not its fault: a repair starts with the tolerance that is left.
  const start = votersBefore - ctx.deadBefore - quorumOf(votersBefore);
  const tolerance = toleranceOf(worst);
  if (tolerance < 0 && start < 0) {
    const title = say`the quorum is lost: ${worst.quorum + tolerance} of ${worst.voters} voters left, ${worst.quorum} needed`;
    const fix = say`A deploy cannot bring it back. Run \`npx quorate recover quorum ${masker.text(ctx.fleet.environment ?? 'ENV')}\` first.`;
    return [{ code: 'QRV-QUORUM-LOST', address, title, fix }];
  }
  if (tolerance >= Math.min(1, start)) return [];
  if (tolerance < 0) {
    const title = say`"${masker.text(worst.step)}" leaves fewer live voters than its quorum of ${worst.quorum}`;
    return [{ code: 'QRV-QUORUM-LOST', address, title }];
  }
  if (ctx.deadBefore > 0) {
    const title = say`for a while, no further node may fail`;
    return [{ code: 'QRV-QUORUM-TOLERANCE', address, title, fix: say`To avoid that, repair the cluster first.` }];
  }
  // Three nodes cannot do better, so a reviewer has nothing to decide.
  if (votersBefore === REDUNDANT && membershipPlan.steps.every(({ voters }) => voters >= REDUNDANT)) {
    const fix = say`With five nodes, one may fail at any moment.`;
    return [{ code: 'QRV-QUORUM-BRIEF', address, title: say`for some seconds, no server may fail`, fix }];
  }
  const title = say`for a while, no node may fail: ${worst.voters} vote, and the quorum is ${worst.quorum}`;
  const fix = say`To avoid that, keep five nodes, or give each server a second address in \`nodeAddresses\`.`;
  return [{ code: 'QRV-QUORUM-TOLERANCE', address, title, fix }];
}

type Step = Extract<MembershipPlan, { state: 'known' }>['steps'][number];

/** The tolerance that the step states, or the one that follows from its voters and quorum if that is lower. */
function toleranceOf({ voters, quorum, tolerance }: Step): number {
  return Math.min(tolerance, voters - quorum);
}
