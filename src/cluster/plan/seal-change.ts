import type { NodeReport, ObservedNode } from '../model/index.js';
import { nodeOf, type PlanContext, recordOf } from './context.js';

/**
 * The seal of the cluster's storage: the one that the leader runs with. But a node that missed a seal migration can
 * become leader, too; then the seal that the standbys prove counts, or else the recorded one. Null when nobody knows.
 */
export function sealInForce(ctx: PlanContext): string | null {
  const { leader } = ctx;
  const { custody } = ctx.observed;
  if (leader === null) return null;
  const leads = nodeOf(ctx, leader).report?.sealType ?? null;
  const hasMigrated = recordOf(ctx, leader).sealAsked === leads;
  return leads === null || hasMigrated || custody.state !== 'confirmed'
    ? leads
    : (provenSeal(ctx) ?? custody.seal ?? leads);
}

/**
 * The seal that members were restarted for and are now unsealed with, outside of migration mode. An engine enters that
 * mode whenever its storage names another seal, and a migration writes that name last. So this finds a migration whose
 * leader failed before it was recorded. Null when there is no such member, or when they disagree.
 */
function provenSeal(ctx: PlanContext): string | null {
  const seals = [...ctx.members].flatMap((id) => {
    const { report } = nodeOf(ctx, id);
    const { sealAsked } = recordOf(ctx, id);
    const isOpen = report?.sealed === false && report.migration === false;
    return isOpen && sealAsked !== null && report.sealType === sealAsked ? [sealAsked] : [];
  });
  const [seal = null, ...others] = new Set(seals);
  return others.length === 0 ? seal : null;
}

/** The seal that members may still have after the cluster has moved to the desired one; null if there is none. */
export function formerSeal({ desired }: PlanContext): string | null {
  return desired.seal === 'shamir' ? desired.formerSeal : 'shamir';
}

/** Members that run with another seal than the desired one, in the order of the Raft configuration. */
export function sealBehind(ctx: PlanContext): readonly string[] {
  const { servers, desired, established } = ctx;
  const members = servers.filter(({ id, voter }) => {
    // A new node with any other seal is judged by its gate.
    const { report } = nodeOf(ctx, id);
    const isOurs = report?.sealType === formerSeal(ctx) || report?.sealType === recordOf(ctx, id).sealAsked;
    return voter || established.includes(id) || isOurs;
  });
  return members
    .map(({ id }) => id)
    .filter((id) => {
      const { report } = nodeOf(ctx, id);
      if (report?.process !== 'running' || report.sealType === null) return false;
      if (report.sealed !== false && (report.shares ?? 0) === 0) return false;
      return report.sealType !== desired.seal || wasPassed(ctx, report);
    });
}

/** Whether a node missed a migration that is now reversed: it has the desired seal but cannot migrate the storage. */
function wasPassed(ctx: PlanContext, report: NodeReport): boolean {
  const { seal } = ctx.desired;
  const inForce = sealInForce(ctx);
  return inForce !== null && inForce !== seal && report.sealType === seal && report.migration === false;
}

/** Whether a sealed engine waits for shares, be it for the Shamir seal or for a migration. */
export function takesShares(ctx: PlanContext, report: NodeReport | null): boolean {
  if (report?.migration === true) return true;
  const seal = report?.sealType ?? ctx.desired.seal;
  // An engine that was started with the former seal takes no shares: it has to be restarted.
  return seal === 'shamir' && (sealInForce(ctx) ?? seal) === seal;
}

/**
 * Whether this sealed member was started with a seal that the cluster has left, or may have left. After a restart it
 * unseals itself or takes shares.
 */
export function isLeftBehind(ctx: PlanContext, { id, report, configuration }: ObservedNode): boolean {
  const { desired, observed } = ctx;
  const { custody } = observed;
  if (report?.sealType == null || recordOf(ctx, id).startAskedAt !== null) return false;
  const isBetween = observed.nodes.some(
    (other) => other.report?.sealed === false && other.report.sealType !== report.sealType,
  );
  if (isBetween && !takesShares(ctx, report)) return true;
  // A restart changes nothing for a node that already has the desired configuration.
  const canFollow = configuration !== 'current' || !desired.nodes.some((node) => node.id === id);
  const isRecorded = custody.state === 'confirmed' && custody.seal === desired.seal;
  return isRecorded && report.sealType !== desired.seal && canFollow;
}

/** Says what a seal migration will cost. */
export function sealGap({ voters, desired }: PlanContext, before: string): string {
  const people = desired.unattendedUnseal ? '' : ', and every node has to be unsealed by the share holders';
  if (voters.length === 1) return `there is no other node: no client is served until it is unsealed${people}`;
  const seconds = desired.seal === 'shamir' ? '0.5 to 2 s' : 'about 0.6 s';
  return `from ${before} to ${desired.seal} writes stop once, for ${seconds}, when leadership moves${people}`;
}
