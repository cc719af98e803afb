import { awaitsTakeover, possibleLeaders, unknownLeader } from '../../../cluster/index.js';
import { deployCommand } from '../../../schema/index.js';
import { hasSilentHost } from '../agents.js';
import type { Check, ClusterObservation } from '../check.js';
import { CLUSTER, ok, type Problem } from '../finding.js';

/** What follows from too many stopped voters. The nodes that are left look as if a firewall had cut them off. */
const SYMPTOMS = ['QRT-DOWN', 'QRT-TOLERANCE', 'QRT-FAILING-OPEN', 'QRT-UNREACHABLE', 'QRT-CUT-OFF'];

export const leader: Check<'cluster'> = {
  name: 'leader',
  observes: 'cluster',
  run(observed) {
    const { observation, report } = observed;
    // Who leads and votes in a foreign cluster is not known here.
    if (observation.observed.opState.joining !== null) return [];
    if (report.leader !== null) return [ok()];
    const candidates = possibleLeaders(observation.observed);
    return [candidates.length > 0 ? silentLeader(observed, candidates) : noLeader(observed)];
  },
};

function silentLeader({ spec, observation }: ClusterObservation, candidates: readonly string[]): Problem {
  const { code, message, fix } = unknownLeader(candidates, spec.environment);
  const [refusal] = observation.nodes.filter(hasSilentHost).flatMap(({ machine }) => machine.refusal ?? []);
  return { code, severity: 'critical', subject: CLUSTER, message, fix: refusal?.fix ?? fix };
}

function noLeader({ observation, report }: ClusterObservation): Problem {
  const { environment, nodes, voters, quorum } = report;
  const deploy = `\`${deployCommand(environment)}\``;
  const problem: Problem = {
    code: 'QRT-NO-LEADER',
    severity: 'critical',
    subject: CLUSTER,
    // The old installation may well serve.
    message: awaitsTakeover(observation.observed)
      ? 'no node is active'
      : 'no node is active: the cluster serves nothing',
    fix: `Wait a few seconds for an election; if it lasts, run ${deploy}.`,
  };
  const down = nodes.filter(({ voter, state }) => voter && state === 'down').map(({ id }) => id);
  if (down.length === 0 || voters - down.length >= quorum) return problem;
  // An engine that does not start on a running machine still has its data.
  const off = down.filter((id) => !observation.nodes.some(({ machine, status }) => machine.id === id && status));
  const orRecover =
    off.length < voters && voters - off.length < quorum
      ? ` If they will not come back: \`npx quorate recover quorum ${environment} --lost ${off.join(' ')}\`.`
      : '';
  return {
    ...problem,
    explains: SYMPTOMS,
    fix: `Run ${deploy}: it starts the stopped nodes with their data.${orRecover}`,
  };
}

export const CHECKS = [leader];
