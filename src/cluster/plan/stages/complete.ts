import { deployCommand } from '../../../schema/index.js';
import { faultProblem } from '../../node-faults.js';
import { list, nodeOf, type PlanContext } from '../context.js';
import { type Decision, held, type Stage, waitFor } from '../decision.js';
import { isRollout } from '../rollout.js';
import { turnDown } from './roll-back.js';
import { awaitDisks, hasFault, wakeStandingStill } from './wake.js';

/** Waits until every wanted node is a live voter or non-voter, because nothing is removed before that (law 3). */
export const complete: Stage = (ctx) => {
  const { wanted, voting, voters, live } = ctx;
  const missing = wanted.filter((id) => (voting.includes(id) && !voters.includes(id)) || !live.has(id));
  if (missing.length === 0) return null;
  const woken = awaitDisks(ctx, missing) ?? wakeStandingStill(ctx, missing);
  if (woken !== null) return woken;
  // Only a person can end the program that has the port.
  if (missing.some((id) => hasFault(ctx, id, 'port-taken'))) return late(ctx, missing);
  return waitFor(ctx, {
    phase: 'confirm',
    until: 'live',
    nodes: missing,
    reason: `nothing is removed before every node of the stack is a live voter; missing: ${list(missing)}`,
    late: () => late(ctx, missing),
  });
};

/** If the engine of a new, trusted node fails, the rollout is turned down. If its machine is dead, it is replaced. */
function late(ctx: PlanContext, missing: readonly string[]): Decision {
  const found = missing.map((id) => describe(ctx, id)).join('; ');
  const failed = missing.some((id) => ctx.newcomers.includes(id) && nodeOf(ctx, id).report !== null);
  if (failed && isRollout(ctx)) return turnDown(ctx, found);
  const role = ctx.following.length > 0 ? 'voter or follower' : 'voter';
  const message = `${found}. Every node of the stack has to be a live ${role}.`;
  const silent = missing.filter((id) => nodeOf(ctx, id).report === null);
  return held('QRT-NODE-DOWN', message, fixFor(ctx, missing), silent);
}

/** Names a command for each of these nodes. A node that answers is not replaced by a deploy, however often it is run. */
function fixFor(ctx: PlanContext, missing: readonly string[]): string {
  const { environment, nodes } = ctx.desired;
  const fixes = missing.map((id) => {
    const { report } = nodeOf(ctx, id);
    const [fault] = report?.faults ?? [];
    if (fault !== undefined)
      return faultProblem(fault, nodes.find((node) => node.id === id) ?? { id }, environment).fix;
    if (report === null) {
      return `Bring ${id} back, or replace its machine: when the platform reports it as gone, ${deployCommand(environment)} creates a new one.`;
    }
    return `Wipe ${id} and let it join again with the data of the others: quorate node rejoin ${environment} ${id}.`;
  });
  return [...new Set(fixes)].join(' ');
}

function describe(ctx: PlanContext, id: string): string {
  const { machine, report } = nodeOf(ctx, id);
  const member = ctx.members.has(id) ? (ctx.voters.includes(id) ? 'voter' : 'non-voter') : 'no member';
  if (report === null) return `${id} (${member}) does not answer, its machine is ${machine}`;
  const why = report.faults.map(({ reason }) => `, ${reason}`).join('');
  return `${id} (${member}) has its engine ${report.process}, sealed ${report.sealed ?? 'unknown'}, health ${report.healthCode ?? 'unknown'}${why}`;
}
