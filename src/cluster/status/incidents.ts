// Trouble that comes and goes, and may be over at the moment when somebody asks.
import { type EngineExit, ipOf, OUT_OF_MEMORY, type Problem } from '../../schema/index.js';
import type { Observation } from '../observe/observe.js';
import { bad, type Finding, GOOD, observedWith, onEachNode } from './checks.js';

type Nodes = Pick<Observation, 'nodes'>;

const MINUTE_MS = 60_000;
const WINDOW_MS = 15 * MINUTE_MS;
const QUIET_MS = 2 * MINUTE_MS;
const RESTARTS = 3;
const ELECTIONS = 4;

/**
 * Whether so many events have happened in the last quarter of an hour, and are not over. They are over after twice
 * their usual distance, and at least two minutes.
 *
 * @param ages milliseconds since each event
 */
export function isRecurring(ages: readonly number[], least: number): boolean {
  const recent = ages.filter((age) => age < WINDOW_MS);
  if (recent.length < least) return false;
  const [newest, oldest] = [Math.min(...recent), Math.max(...recent)];
  return newest < Math.max(QUIET_MS, (2 * (oldest - newest)) / (recent.length - 1));
}

const agesOf = (exits: readonly EngineExit[]) => exits.map(({ ago_ms }) => ago_ms);

export function restartFindings(observation: Nodes, environment: string): Finding[] {
  return onEachNode(observation, ({ exits }, { machine }) =>
    isRecurring(agesOf(exits), RESTARTS) ? bad(restarts(machine.id, exits, environment)) : GOOD,
  );
}

export function electionFindings(observation: Nodes, environment: string): Finding[] {
  const losses = lossesOf(observation);
  const found = isRecurring(agesOf(losses), ELECTIONS) ? [bad(elections(losses, environment))] : [];
  return [...found, ...onEachNode(observation, () => GOOD)];
}

/** What has happened repeatedly in the last day, and is over or too rare to be a problem. */
export function pastIncidents(observation: Nodes, environment: string): Problem[] {
  const restarted = observation.nodes.flatMap(({ machine, status }) => {
    const exits = status?.observations?.exits ?? [];
    const isNotable = exits.length >= RESTARTS || exits.some(({ how }) => how === OUT_OF_MEMORY);
    return isNotable && !isRecurring(agesOf(exits), RESTARTS) ? restarts(machine.id, exits, environment) : [];
  });
  const losses = lossesOf(observation);
  const isNotable = losses.length >= ELECTIONS && !isRecurring(agesOf(losses), ELECTIONS);
  return [...restarted, ...(isNotable ? [elections(losses, environment)] : [])];
}

function restarts(id: string, exits: readonly EngineExit[], environment: string): Problem {
  const advice = exits.some(({ how }) => how === OUT_OF_MEMORY)
    ? 'Give its machine more memory, or raise the limit of its service.'
    : `Find the cause with \`quorate logs ${environment} ${id}\`, and \`journalctl\` on its machine. SIGKILL often means that memory ran out.`;
  return {
    code: 'QRT-RESTARTS',
    message: `the engine of ${id} has restarted unexpectedly ${summaryOf(exits)}`,
    fix: `${advice} This clears some minutes after the last restart.`,
  };
}

/** Each time that a leader was replaced without a step-down or a planned restart. */
function lossesOf({ nodes }: Nodes): EngineExit[] {
  return nodes.flatMap(({ machine: { id }, status }) => {
    const { exits = [], leadership_lost_ms_ago: lost = [] } = status?.observations ?? {};
    return [
      ...exits.filter(({ led }) => led).map((exit) => ({ ...exit, how: `${id} ${exit.how}` })),
      ...lost.map((ago_ms) => ({ ago_ms, how: `${id} lost contact with the others`, led: true })),
    ];
  });
}

function elections(losses: readonly EngineExit[], environment: string): Problem {
  return {
    code: 'QRT-ELECTIONS',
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

/** Audit lines that a device or a file of a server has not received. */
export function lostAuditFindings(observation: Nodes): Finding[] {
  return onEachNode(observation, ({ audit_device_failure: failure, dropped_audit: dropped }, { machine }) => {
    const problems = dropped.map(({ file, lines, at, record }) => ({
      code: 'QRT-AUDIT-DROPPED',
      message: `${lines} audit lines never reached ${file} on ${ipOf(machine.address)}, the last at ${at}`,
      fix: `The node's own audit log may still have them. When you have dealt with the loss, run this as root on that server: rm '${record}'`,
    }));
    if (failure === undefined) return observedWith(problems);
    const device = {
      code: 'QRT-AUDIT-DEVICE',
      message: `an audit device of ${machine.id} fails, and misses every request: ${failure}`,
      fix: "Bring its receiver back, or remove the device. Requests are still served, and recorded in the node's own audit log.",
    };
    return observedWith([device, ...problems]);
  });
}
