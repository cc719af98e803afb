import { type PlanContext, recordOf } from '../context.js';
import { type Stage, step } from '../decision.js';
import { isLedByOther, isVersionChange } from '../downgrade.js';
import { isReadyToJoin } from './non-member.js';

/** Records that the new version may come to lead before it can (law 7): it can as soon as one of its nodes votes. */
export const recordIntent: Stage = (ctx) => {
  const { capabilities, opState, desired, wanted, members, voters, rollingBack } = ctx;
  const { version } = desired.engine;
  if (rollingBack || !isVersionChange(ctx) || opState.noReturnIntent === version) return null;
  const joining = !capabilities.nonVoters && wanted.some((id) => !members.has(id) && isReadyToJoin(ctx, id));
  const voting = ctx.voting.some((id) => members.has(id) && !voters.includes(id) && ctx.live.has(id));
  if (!joining && !(voting && isTimeToVote(ctx))) return null;
  const reason = isLedByOther(ctx)
    ? `once ${desired.engine.name} has been the leader, only the snapshot can undo the upgrade: the old engine cannot read what it writes`
    : joining
      ? 'an election ends the stabilization time: from the first join on, the new version can become the leader'
      : 'once it votes, the new version can become the leader';
  return step('join', { type: 'intend', version }, reason);
};

/** On engines with non-voters the intent is recorded only after every new node has verified a write. */
function isTimeToVote(ctx: PlanContext): boolean {
  return ctx.newcomers.every((id) => recordOf(ctx, id).writeProvenAt !== null);
}
