import { isSick, takesPart, unanswered, votersOf } from '../../../cluster/index.js';
import { deployCommand } from '../../../schema/index.js';
import { hasSilentHost } from '../agents.js';
import type { Check } from '../check.js';
import { node, ok } from '../finding.js';
import { desiredVoters } from './nodes.js';

/** Whether as many nodes may fail as the cluster was designed for. Nodes that are only silent may be alive (law 9). */
export const tolerance: Check<'cluster'> = {
  name: 'tolerance',
  observes: 'cluster',
  run(observed) {
    const { observation, report } = observed;
    if (observation.observed.opState.joining !== null) return [];
    const [desired, voters] = [desiredVoters(observed), votersOf(observation)];
    const designed = Math.floor((desired.length - 1) / 2);
    const onSilentHosts = observation.nodes.filter(hasSilentHost);
    const late = unanswered(observation.observed).filter((id) => voters.includes(id));
    const atBest = report.failure_tolerance + Math.max(onSilentHosts.length, late.length);
    if (atBest >= designed && voters.length >= desired.length) return [ok()];
    const live = report.nodes
      .filter((one) => one.voter && takesPart(one) && !isSick(observation, one.id))
      .map(({ id }) => id);
    const missing = [...new Set([...desired, ...voters])].filter((id) => !live.includes(id));
    return [
      {
        code: 'QRT-TOLERANCE',
        severity: 'error',
        subject: node(...missing),
        explainedBy: [
          'QRT-DOWN',
          'QRT-SEALED',
          'QRT-UNREACHABLE',
          'QRT-NOT-JOINED',
          'QRT-NOT-A-VOTER',
          'QRT-REMOVED',
          'QRT-GHOST-VOTER',
          'QRT-AUDIT-LOG',
          'QRT-AUDIT-FULL',
          'QRT-CLUSTER-PORT',
        ],
        isNormalInOperations: true,
        message: `${report.failure_tolerance} more nodes may fail; the cluster was designed for ${designed}`,
        fix: `Run \`${deployCommand(report.environment)}\` to bring it back to ${desired.length} voters.`,
      },
    ];
  },
};

export const CHECKS = [tolerance];
