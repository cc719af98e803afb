import { membersOf, votersOf, votingOf } from '../../../cluster/index.js';
import { deployCommand, type StatusReport } from '../../../schema/index.js';
import { faultsFor, hasSilentHost, nodeProblem, removed, type Text } from '../agents.js';
import type { Check, ClusterObservation } from '../check.js';
import { node, okUnless, type Problem } from '../finding.js';

/** Whether every node takes part in the cluster. */
export const nodes: Check<'cluster'> = {
  name: 'nodes',
  observes: 'cluster',
  run: (observed) =>
    okUnless([
      ...states(observed),
      ...stale(observed),
      ...silentHosts(observed),
      ...faultsFor(observed, 'nodes'),
      ...ghosts(observed),
    ]),
};

/** The ids of the nodes that are to vote. */
export function desiredVoters({ spec, observation }: ClusterObservation): readonly string[] {
  const declared = membersOf(spec).map(({ machine_id }) => machine_id);
  return votingOf(declared, observation.observed.opState);
}

/** The state of a node is reported only if nothing more specific is known of it. */
function states(observed: ClusterObservation): Problem[] {
  const { observation, report } = observed;
  const { joining, stale } = observation.observed.opState;
  // Who leads and votes in a foreign cluster is not known here.
  if (joining !== null) return [];
  const diagnosed = observation.nodes.filter((one) => one.status?.faults.length || hasSilentHost(one));
  const explained = [...stale, ...diagnosed.map(({ machine }) => machine.id)];
  return report.nodes.flatMap((one) => {
    const text = explained.includes(one.id) ? null : stateProblem(observed, one);
    return text ? nodeProblem(observed, one.id, text) : [];
  });
}

function stateProblem(observed: ClusterObservation, { id, state, voter }: StatusReport['nodes'][number]): Text | null {
  const { environment, seal } = observed.spec;
  const deploy = `Run \`${deployCommand(environment)}\`.`;
  switch (state) {
    case 'active':
    case 'standby':
      if (voter || !desiredVoters(observed).includes(id)) return null;
      return { code: 'QRT-NOT-A-VOTER', message: `${id} serves but has no vote`, fix: deploy };
    case 'sealed':
      return {
        code: 'QRT-SEALED',
        message: `${id} is sealed`,
        fix:
          seal.type === 'shamir'
            ? `Run \`quorate unseal ${environment}\`.`
            : `${deploy} If the node stays sealed, check that it can reach its seal.`,
      };
    case 'uninitialized':
      return { code: 'QRT-NOT-JOINED', message: `${id} has not joined the cluster`, fix: deploy };
    case 'removed':
      return removed(id, environment);
    case 'down':
      return { code: 'QRT-DOWN', message: `${id} is down: its machine or its engine has stopped`, fix: deploy };
    case 'unknown':
      return {
        code: 'QRT-UNREACHABLE',
        message: `${id} runs and does not answer, or cannot reach the leader`,
        fix: `${deploy} It restarts an engine that hangs, and replaces no machine that may be alive. If that does not help, check \`quorate logs ${environment} ${id}\`.`,
      };
  }
}

function stale({ spec: { environment }, observation: { nodes, observed } }: ClusterObservation): Problem[] {
  const ids = nodes.map(({ machine }) => machine.id).filter((id) => observed.opState.stale.includes(id));
  if (ids.length === 0) return [];
  return [
    {
      code: 'QRT-STALE',
      severity: 'error',
      subject: node(...ids),
      message: `the cluster continued without ${ids.join(', ')} in a failover: the data there is out of date`,
      fix: `When the machines can be reached, run \`${deployCommand(environment)}\`: it wipes them and lets them join.`,
    },
  ];
}

/** One problem for each host that is silent, or rejects the login. Only the operator can say that a host is dead (law 9). */
function silentHosts({ observation, report }: ClusterObservation): Problem[] {
  const { environment, failure_tolerance: spare } = report;
  const silent = observation.nodes.filter(hasSilentHost).map(({ machine }) => machine);
  return [...new Set(silent.map(({ host }) => host))].map((host) => {
    const there = silent.filter((machine) => machine.host === host);
    const ids = there.map(({ id }) => id);
    const removals = ids.map((id) => `\`quorate node remove ${environment} ${id} --lost\``).join(' and ');
    const ifDead =
      report.leader === null
        ? `If too many hosts are dead for a quorum, run \`quorate recover quorum ${environment} --lost ${silent.map(({ id }) => id).join(' ')}\`.`
        : `If it is dead, run ${removals}, put another host in its place in the stack, and deploy.`;
    const text = there.find(({ refusal }) => refusal)?.refusal ?? {
      code: 'QRT-HOST-UNREACHABLE',
      message: `neither ${ids.join(', ')} nor its host ${host} answers; without it, ${spare} more hosts may fail`,
      fix: `If the host is off, switch it on: its node starts by itself. If it has a new address, put that into the stack, and deploy. ${ifDead}`,
    };
    return { ...text, severity: 'error', subject: node(...ids) };
  });
}

/** Voters whose machine is gone still count in every vote. */
function ghosts({ observation, report }: ClusterObservation): Problem[] {
  return votersOf(observation)
    .filter((id) => !report.nodes.some((one) => one.id === id))
    .map((id) => ({
      code: 'QRT-GHOST-VOTER',
      severity: 'error',
      subject: node(id),
      message: `${id} has a vote and no machine`,
      fix: `Run \`${deployCommand(report.environment)}\`: it joins a replacement and removes the dead peer.`,
    }));
}

export const CHECKS = [nodes];
