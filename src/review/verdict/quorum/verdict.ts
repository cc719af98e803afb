import { withShortfall } from '../../../schema/index.js';
import { hasEmptyNodes } from '../../changes/protection.js';
import { type FleetMachine, leaves } from '../../fleet/index.js';
import type { Masker } from '../../mask/masker.js';
import { counted, joined, type SafeText, say } from '../../mask/safe-text.js';
import type { Finding, Moment, QuorumVerdict } from '../../model.js';
import { describeNewCluster } from '../../naming/new-cluster.js';
import { field } from '../../value/json.js';
import { type Draft, findingOf } from '../draft.js';
import { balancerFindings } from './balancer.js';
import type { QuorumContext } from './context.js';
import { membershipFindings } from './membership.js';
import { momentsOf } from './moments.js';
import { convergenceFindings, orderFindings } from './order.js';
import { engineFindings, shapeFindings } from './shape.js';

/** Most machines of a cluster that are listed. */
const MOST_MACHINES = 100;

/** The verdict on one cluster, and the findings that led to it. */
export interface Judgement {
  readonly verdict: QuorumVerdict;
  readonly findings: readonly Draft[];
}

/** Judges from the plan alone whether a cluster keeps quorum at every moment of the apply. */
export function judgeQuorum(ctx: QuorumContext, masker: Masker): Judgement {
  const findings = [
    ...orderFindings(ctx, masker),
    ...convergenceFindings(ctx, masker),
    ...membershipFindings(ctx, masker),
    ...balancerFindings(ctx, masker),
    ...shapeFindings(ctx, masker),
    ...engineFindings(ctx, masker),
  ];
  const { cluster, fleet } = ctx;
  const moments = momentsOf(ctx, masker);
  const verdict = kindOf(ctx, findings.map(findingOf));
  const lowest = lowestTolerance(moments);
  const isEmpty = verdict === 'destroyed' && hasEmptyNodes(cluster?.raw.change.before);
  return {
    findings,
    verdict: {
      environment: masker.optional(fleet.environment),
      cluster: cluster === undefined ? say`machines without a cluster resource` : masker.text(cluster.raw.address),
      verdict,
      headline: isEmpty
        ? say`the nodes are destroyed, which had no cluster when last observed`
        : headlineOf(verdict, ctx, findings, lowest),
      engine: { before: masker.optional(cluster?.engineBefore), after: masker.optional(cluster?.engineAfter) },
      voters: { before: ctx.votersBefore, after: ctx.votersAfter },
      lowest_tolerance: lowest === null ? null : Math.max(0, lowest),
      machines: ctx.members.slice(0, MOST_MACHINES).map((machine) => machineOf(machine, masker)),
      moments: verdict === 'untouched' ? [] : moments.map(withShortfall),
      membership_plan: membershipPlanOf(ctx, masker),
      ...(cluster?.action === 'create' && { settings: describeNewCluster(cluster, masker) }),
      ...(isEmpty && { empty: true }),
      ...(isLeaderless(ctx) && { leaderless: true }),
    },
  };
}

function isLeaderless({ cluster }: QuorumContext): boolean {
  return field(cluster?.raw.change.before, 'leaderless') === true;
}

function kindOf(ctx: QuorumContext, findings: readonly Finding[]): QuorumVerdict['verdict'] {
  const { cluster, members, votersBefore, tornDown } = ctx;
  if (tornDown) return 'destroyed';
  if (findings.some(({ severity }) => severity === 'blocked')) return 'blocked';
  if (findings.some(({ severity }) => severity === 'unclear')) return 'unclear';
  const still =
    members.every(({ action }) => action === 'keep') && (cluster === undefined || cluster.action === 'keep');
  if (still) return 'untouched';
  if (cluster?.action === 'destroy') return 'destroyed';
  return votersBefore === 0 ? 'bootstrap' : 'kept';
}

function headlineOf(
  verdict: QuorumVerdict['verdict'],
  ctx: QuorumContext,
  findings: readonly Draft[],
  lowest: number | null,
): SafeText {
  const replaced = ctx.members.filter(({ action }) => action === 'replace').length;
  const { votersBefore, votersAfter, deadBefore } = ctx;
  const parts: SafeText[] = [];
  if (replaced > 0) parts.push(say`${counted(replaced, 'machine')} replaced`);
  if (votersBefore !== null && votersAfter !== null && votersBefore !== votersAfter) {
    parts.push(say`${votersBefore} → ${votersAfter} voters`);
  }
  switch (verdict) {
    case 'blocked':
    case 'unclear':
      return firstTitle(findings, verdict);
    case 'bootstrap':
      if (field(ctx.cluster?.raw.change.after, 'cluster_id'))
        return say`the running cluster is added to Terraform's state, and keeps its nodes`;
      return ctx.votersAfter === null
        ? say`a new cluster: there is no quorum to lose yet`
        : say`a new cluster of ${counted(ctx.votersAfter, 'voter')}: there is no quorum to lose yet`;
    case 'destroyed':
      return say`the whole cluster is destroyed`;
    case 'untouched':
      return say`the cluster is not touched`;
    case 'kept':
      parts.push(toleranceText(lowest, deadBefore, isLeaderless(ctx)));
      return deadBefore === 0
        ? joined(parts, ', ')
        : say`${joined(parts, ', ')} (${counted(deadBefore, 'voter is', 'voters are')} down now)`;
  }
}

function toleranceText(lowest: number | null, deadBefore: number, leaderless: boolean): SafeText {
  if (leaderless && (lowest ?? 0) >= 0) return say`no active node was found: the cluster may be down`;
  if (lowest === null) return say`quorum kept`;
  if (lowest >= 0) return say`quorum kept: lowest tolerance ${lowest}`;
  return deadBefore > 0
    ? say`the cluster gets its voters back`
    : say`the cluster is down while its only voter restarts`;
}

function firstTitle(findings: readonly Draft[], severity: Finding['severity']): SafeText {
  const found = findings.find((draft) => findingOf(draft).severity === severity);
  return found?.title ?? say`see the findings`;
}

function lowestTolerance(moments: readonly Moment[]): number | null {
  const known = moments.map(({ tolerance }) => tolerance).filter((tolerance) => tolerance !== null);
  return known.length === 0 || known.length < moments.filter(({ voters }) => voters !== 0).length
    ? null
    : Math.min(...known);
}

function machineOf(machine: FleetMachine, masker: Masker): QuorumVerdict['machines'][number] {
  return {
    address: masker.text(machine.raw.address),
    slot: masker.optional(machine.slot),
    zone: masker.optional(machine.zone),
    role: masker.text(machine.role),
    fate: machine.action,
    destroyed_first: machine.destroyedFirst && leaves(machine),
    image_changes: machine.imageChanges,
  };
}

function membershipPlanOf({ cluster }: QuorumContext, masker: Masker): QuorumVerdict['membership_plan'] {
  if (cluster?.membershipPlan.state !== 'known') return null;
  return cluster.membershipPlan.steps.map((step) => ({
    ...withShortfall(step),
    step: masker.text(step.step),
    reason: masker.text(step.reason),
  }));
}
