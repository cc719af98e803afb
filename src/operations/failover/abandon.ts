import type { Situation } from '../../cluster/index.js';
import { isFollower, type OperationFacts, observeNodes, remember, type TakeoverFact } from '../../cluster/index.js';
import type { JobStep } from '../job/job.js';
import { awaitUnsealed } from '../recover/single-node.js';

/** Whether the follower that an unfinished failover had chosen is lost as well. One that is only off can go on later. */
export function isSurvivorLost({ observed }: Situation, { node }: TakeoverFact, declaredLost: readonly string[]) {
  const found = observed.nodes.find(({ id }) => id === node);
  return found === undefined || found.machine === 'gone' || (found.report === null && declaredLost.includes(node));
}

/**
 * Takes back a failover whose follower never served, so that another one can be chosen. No node is wiped before that
 * follower serves: the others still have their data.
 */
export function abandon(facts: OperationFacts, takeover: TakeoverFact): JobStep {
  const members = facts.lastServers.map(({ id }) => id).filter((id) => id !== takeover.node);
  const before = {
    secondLeads: !facts.secondLeads,
    stale: [...facts.stale.filter((id) => !members.includes(id)), takeover.node],
    takeover: { ...takeover, state: 'abandoned' },
  } as const;
  return {
    step: { type: 'declare-lost', node: takeover.node },
    reason: 'it was to take the cluster over; the other followers start again, and the failover begins anew',
    run: async (work) => {
      const { platform } = work.access;
      const answering = (await observeNodes(platform, work.spec)).filter(({ status }) => status !== null);
      const others = answering.filter(({ machine: { id } }) => members.includes(id) && isFollower(id, before));
      for (const { machine, status } of others) {
        if (status?.engine.process !== 'running') await (await platform.agent(machine.id)).recover('off');
        await awaitUnsealed(work, machine.id);
      }
      await remember(work, (present) => ({ ...present, ...before }));
    },
  };
}
