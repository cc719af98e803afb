// Trouble that comes and goes. For a day after it is over, or while it is rare, it is a notice.
import type { Observation } from '../../../cluster/index.js';
import { type EngineExit, OUT_OF_MEMORY } from '../../../schema/index.js';
import { onEachNode } from '../agents.js';
import type { Check } from '../check.js';
import { CLUSTER, node, ok, type Problem } from '../finding.js';

const MINUTE_MS = 60_000;
const WINDOW_MS = 15 * MINUTE_MS;
const QUIET_MS = 2 * MINUTE_MS;
/** For this long after an engine has run out of memory, that explains why it does not serve. */
const STARVED_MS = 30_000;
const RESTARTS = 3;
const ELECTIONS = 4;

export const restarts: Check<'cluster'> = {
  name: 'restarts',
  observes: 'cluster',
  run: ({ observation, spec }) =>
    onEachNode(observation, ({ exits }, { machine }) => {
      const isNotable = exits.length >= RESTARTS || exits.some(({ how }) => how === OUT_OF_MEMORY);
      return isNotable ? restartProblem(machine.id, exits, spec.environment) : ok();
    }),
};

export const elections: Check<'cluster'> = {
  name: 'elections',
  observes: 'cluster',
  run({ observation, spec }) {
    const losses = lossesOf(observation);
    const problems = losses.length >= ELECTIONS ? [electionProblem(losses, spec.environment)] : [];
    return [...problems, ...onEachNode(observation, () => ok())];
  },
};

/**
 * Whether so many events have happened in the last quarter of an hour, and are not over. They are over after twice
 * their usual distance, and at least two minutes.
 */
function isRecurring(events: readonly EngineExit[], least: number): boolean {
  const recent = agesOf(events).filter((age) => age < WINDOW_MS);
  if (recent.length < least) return false;
  const [newest, oldest] = [Math.min(...recent), Math.max(...recent)];
  return newest < Math.max(QUIET_MS, (2 * (oldest - newest)) / (recent.length - 1));
}

const agesOf = (exits: readonly EngineExit[]) => exits.map(({ ago_ms }) => ago_ms);

function restartProblem(id: string, exits: readonly EngineExit[], environment: string): Problem {
  const advice = exits.some(({ how }) => how === OUT_OF_MEMORY)
    ? 'Give its machine more memory, or raise the limit of its service.'
    : `Find the cause with \`quorate logs ${environment} ${id}\`, and \`journalctl\` on its machine. SIGKILL often means that memory ran out.`;
  const isStarved = exits.some(({ how, ago_ms }) => how === OUT_OF_MEMORY && ago_ms < STARVED_MS);
  return {
    code: 'QRT-RESTARTS',
    severity: isStarved || isRecurring(exits, RESTARTS) ? 'error' : 'notice',
    ...(isStarved && { explains: ['QRT-DOWN', 'QRT-SEALED', 'QRT-UNREACHABLE', 'QRT-TOLERANCE'] }),
    subject: node(id),
    message: `the engine of ${id} has restarted unexpectedly ${summaryOf(exits)}`,
    fix: `${advice} This clears some minutes after the last restart.`,
  };
}

/** Each time that a leader was replaced without a step-down or a planned restart. */
function lossesOf({ nodes }: Observation): EngineExit[] {
  return nodes.flatMap(({ machine: { id }, status }) => {
    const { exits = [], leadership_lost_ms_ago: lost = [] } = status?.observations ?? {};
    return [
      ...exits.filter(({ led }) => led).map((exit) => ({ ...exit, how: `${id} ${exit.how}` })),
      ...lost.map((ago_ms) => ({ ago_ms, how: `${id} lost contact with the others`, led: true })),
    ];
  });
}

function electionProblem(losses: readonly EngineExit[], environment: string): Problem {
  return {
    code: 'QRT-ELECTIONS',
    severity: isRecurring(losses, ELECTIONS) ? 'error' : 'notice',
    subject: CLUSTER,
    message: `an unplanned election has replaced the leader ${summaryOf(losses)}`,
    fix: `Look for packet loss, slow disks and CPU starvation: \`quorate logs ${environment}\` shows which peer was missed. This clears some minutes after the last election.`,
  };
}

function summaryOf(events: readonly EngineExit[]): string {
  const minutes = (ms: number) => `${Math.max(1, Math.ceil(ms / MINUTE_MS))} min`;
  const times = (count: number) => (count === 1 ? 'once' : `${count} times`);
  const causes = [...new Set(events.map(({ how }) => how))];
  const countOf = (cause: string) => events.filter(({ how }) => how === cause).length;
  const counted = causes.length === 1 ? causes : causes.map((cause) => `${cause} (${countOf(cause)})`);
  const ages = agesOf(events);
  return `${times(events.length)} in ${minutes(Math.max(...ages))}, last ${minutes(Math.min(...ages))} ago: ${counted.join(', ')}`;
}

export const CHECKS = [restarts, elections];
