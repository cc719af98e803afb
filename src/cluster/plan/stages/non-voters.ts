import { deployCommand } from '../../../schema/index.js';
import { isNonVoter, isTakingOver } from '../../model/index.js';
import { refused, type Stage, together } from '../decision.js';

/** Refuses a deploy during a failover to the non-voters, and stacks that leave the leading site out. */
export const checkSites: Stage = ({ desired, opState }) => {
  const { environment, engine, nodes } = desired;
  if (isTakingOver(opState)) {
    return refused(
      'QRT-FAILOVER-UNDERWAY',
      `The failover to ${opState.takeover?.node}, which ${opState.takeover?.by} began at ${opState.takeover?.since}, is not finished.`,
      `Finish it: quorate failover ${environment} --to-followers.`,
    );
  }
  const nonVoters = nodes.filter(({ id }) => isNonVoter(id, opState));
  if (nonVoters.length > 0 && nonVoters.length === nodes.length) {
    return refused(
      'QRT-FOLLOWERS-ONLY',
      `The stack has no node in the ${opState.secondLeads ? 'second' : 'first'} site, which is the active one.`,
      opState.secondLeads
        ? `Put \`followers\` back. Before you remove them, move the cluster back: quorate failover ${environment} --back.`
        : `Set \`nodes\` to 1, 3, 5 or 7. It can be 0 only after quorate failover ${environment} --to-followers.`,
    );
  }
  if (engine.name === 'openbao' || (nonVoters.length === 0 && !opState.secondLeads)) return null;
  return refused(
    'QRT-FOLLOWERS-ENGINE',
    'Followers (non-voters) need OpenBao: Vault Community has no non-voters.',
    `Use OpenBao, or remove \`followers\`. Then ${deployCommand(environment)}.`,
  );
};

/** Wipes nodes that come back with data from before a failover, once the cluster is known to serve without them. */
export const wipeStale: Stage = ({ returned, observed }) => {
  if (observed.cluster?.membership == null) return null;
  return together(
    'join',
    returned,
    (node) => ({ type: 'reset', node, member: false }),
    (node) => `${node} has data from before the failover, and can only join empty`,
  );
};
