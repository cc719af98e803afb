import { deployCommand } from '../../../schema/index.js';
import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, type Stage, step, together } from '../decision.js';
import { mayRejoin } from '../quorum.js';
import { takesShares } from '../seal-change.js';
import { configureFallen, startFallen } from './configuration.js';
import { renewHold } from './hold.js';
import { unsealOrHold } from './unseal.js';
import { isDamaged, wakeDeaf } from './wake.js';

/** Starts or unseals members that need nothing else. A member that lost its data cannot come back. */
export const reviveMembers: Stage = (ctx) => {
  const { members, desired, wanted, voters } = ctx;
  const leaving = (id: string) => recordOf(ctx, id).removeAskedAt !== null && !wanted.includes(id);
  const useful = [...members].filter((id) => (wanted.includes(id) || voters.includes(id)) && !leaving(id));
  const reached = useful.filter((id) => nodeOf(ctx, id).report !== null);
  const configured = configureFallen(ctx, reached) ?? startFallen(ctx, reached);
  if (configured !== null) return configured;
  const stopped = reached.filter((id) => {
    const { report } = nodeOf(ctx, id);
    return report?.process === 'stopped' && report.hasData && report.removed !== true && isUntried(ctx, id);
  });
  const started = together(
    'join',
    stopped,
    (node) => ({ type: 'start', node }),
    (node) => `${node} is a member and its engine is stopped`,
  );
  const begun = started ?? wakeDeaf(ctx, reached);
  if (begun !== null) return begun;
  const emptied = wanted.filter((id) => members.has(id) && (isEmptied(ctx, id) || isDamaged(ctx, id)));
  const rejoin = emptied.length > 0 ? rejoinOrHold(ctx, emptied) : renewSelfRemoved(ctx);
  // A wipe takes time, and autopilot would promote a stopped joiner whose hold ends meanwhile.
  if (rejoin !== null) return renewHold(ctx) ?? rejoin;
  const sealed = reached.filter((id) => isOpenAndSealed(ctx, id));
  const urgent = desired.unattendedUnseal ? sealed : sealed.filter((id) => wanted.includes(id));
  return urgent.length === 0 ? null : unsealOrHold(ctx, urgent);
};

function isUntried(ctx: PlanContext, id: string): boolean {
  return recordOf(ctx, id).startAskedAt === null;
}

function isEmptied(ctx: PlanContext, id: string): boolean {
  const { report } = nodeOf(ctx, id);
  return report !== null && !report.hasData && (report.process === 'stopped' || report.initialized === false);
}

function isOpenAndSealed(ctx: PlanContext, id: string): boolean {
  const { report } = nodeOf(ctx, id);
  const isSealed = report?.sealed === true && report.listener === 'public';
  return isSealed && report.hasData && (report.shares ?? 0) > 0 && takesShares(ctx, report);
}

/**
 * Wipes and removes joiners that take themselves for removed, so that they join again until their gate runs out of
 * time. From Vault 1.19 on this happens to a joiner that is slow to replay its first log. It is final, although the
 * leader still counts the node as a member (issue 32099).
 */
function renewSelfRemoved(ctx: PlanContext): Decision | null {
  const { wanted, members, voters } = ctx;
  return together(
    'join',
    wanted.filter((id) => members.has(id) && !voters.includes(id) && nodeOf(ctx, id).report?.removed === true),
    (node) => ({ type: 'reset', node, member: true }),
    (node) => `${node} reports that it was removed, after replaying its first log entries; it joins again`,
  );
}

/**
 * Lets members without usable data leave and join again, voters one at a time, as long as the others keep quorum and
 * data. Where they would not, a person has to decide.
 */
function rejoinOrHold(ctx: PlanContext, emptied: readonly string[]): Decision | null {
  const voters = emptied.filter((id) => ctx.voters.includes(id));
  const reset = together(
    'join',
    emptied.filter((id) => !voters.includes(id)),
    (node) => ({ type: 'reset', node, member: true }),
    (node) => `${node} is a member without data: it has to leave before it can join again`,
  );
  if (reset !== null) return reset;
  const next = voters.find((id) => mayRejoin(ctx, id));
  if (next !== undefined) {
    const why = isDamaged(ctx, next) ? 'cannot start with its data' : 'has lost its data';
    const reason = `${next} ${why}; the others have it, and the node joins again`;
    return step('join', { type: 'reset', node: next, member: true }, reason);
  }
  const { environment } = ctx.desired;
  return held(
    'QRT-NODE-SPENT',
    `${list(voters)} cannot use its data, and the other voters are not a quorum in sync without it.`,
    `Bring the others back first (quorate status ${environment} lists them), then deploy again: ${deployCommand(environment)}.`,
  );
}
