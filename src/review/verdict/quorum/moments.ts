import type { MembershipPlan, PartKind } from '../../fleet/index.js';
import type { Masker } from '../../mask/masker.js';
import { counted, type SafeText, say } from '../../mask/safe-text.js';
import type { Moment, PlannedAction } from '../../model.js';
import { type QuorumContext, quorumOf, votesOf } from './context.js';

/** The apply as a sequence of moments, each with voters, quorum and tolerance. */
export function momentsOf(ctx: QuorumContext, masker: Masker): Moment[] {
  const { votersBefore, votersAfter, destroyedFirst, arriving, leaving, cluster, converges } = ctx;
  const moments: Moment[] = [];
  let figures = figuresOf(votersBefore, ctx.deadBefore);
  const at = (what: SafeText) => {
    moments.push({ what, ...figures });
  };

  if (votersBefore !== 0) at(say`now`);
  if (destroyedFirst.length > 0) {
    figures = lose(figures, votesOf(ctx, destroyedFirst));
    at(say`${counted(destroyedFirst.length, 'old machine')} destroyed`);
  }
  if (arriving.length > 0) at(say`${counted(arriving.length, 'new machine')} created`);
  const enrolled = countParts(ctx, 'member', COMING);
  if (enrolled > 0) at(say`${counted(enrolled, 'member')} enrolled`);
  const attached = countParts(ctx, 'attachment', COMING);
  if (attached > 0) at(say`${counted(attached, 'machine')} attached to the balancer`);
  const steps = cluster === undefined ? [] : stepsOf(cluster.membershipPlan);
  // The provider knows more than the state: the quorum was recovered, or the deploy starts the stopped machines.
  const comesBack = destroyedFirst.length === 0 && steps.length > 0 && steps.every(({ tolerance }) => tolerance >= 0);
  if (converges && cluster !== undefined && (figures.tolerance ?? 0) < 0 && !comesBack) {
    at(say`the convergence cannot run: there is no quorum to change the membership`);
    return moments;
  }
  if (converges && cluster !== undefined) {
    for (const { step, reason, voters, quorum, tolerance } of steps) {
      figures = { voters, quorum, tolerance };
      at(reason === '' ? masker.text(step) : say`${masker.text(step)} — ${masker.text(reason)}`);
    }
    if (cluster.membershipPlan.state === 'unknown') {
      figures = figuresOf(null, 0);
      at(say`the membership converges, in steps that are not known yet`);
    }
    figures = figuresOf(votersAfter, 0);
  }
  const detached = countParts(ctx, 'attachment', ['replace', 'destroy']);
  if (detached > 0) at(say`${counted(detached, 'old machine')} drained and detached`);
  const removed = leaving.filter(({ destroyedFirst: gone }) => !gone);
  if (removed.length > 0) {
    if (!converges) figures = lose(figures, votesOf(ctx, removed));
    at(say`${counted(removed.length, 'old machine')} destroyed`);
  }
  return moments;
}

const COMING: readonly PlannedAction[] = ['create', 'replace'];

type Figures = Omit<Moment, 'what'>;

function figuresOf(voters: number | null, dead: number): Figures {
  if (voters === null || voters === 0) return { voters, quorum: null, tolerance: null };
  return { voters, quorum: quorumOf(voters), tolerance: voters - dead - quorumOf(voters) };
}

/**
 * Voters that stop without being removed: they still count for the quorum, but cannot vote. A failed deploy leaves more
 * machines than voters, and no more votes can be lost than there are.
 */
function lose(figures: Figures, count: number): Figures {
  const { quorum, tolerance } = figures;
  if (quorum === null || tolerance === null) return figures;
  return { ...figures, tolerance: Math.max(tolerance - count, -quorum) };
}

function stepsOf(plan: MembershipPlan) {
  return plan.state === 'known' ? plan.steps : [];
}

function countParts({ fleet }: QuorumContext, kind: PartKind, actions: readonly PlannedAction[]): number {
  return fleet.parts.filter((part) => part.kind === kind && actions.includes(part.action)).length;
}
