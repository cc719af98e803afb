import { nodeCaFix } from '../../../lib/index.js';
import { type AuditState, duration, ipOf, type Observations } from '../../../schema/index.js';
import { agentFindings, faultsFor, type ObservedNode, onEachNode } from '../agents.js';
import type { Check } from '../check.js';
import { node, okUnless, type Problem, server } from '../finding.js';

/** With more than this to ship, the destination takes less than the engine writes, even if it refuses nothing. */
const BEHIND_BYTES = 64 * 1024 * 1024;

/** Whether every node writes its own audit log, and ships it. */
export const audit: Check<'cluster'> = {
  name: 'audit',
  observes: 'cluster',
  run: (observed) => [
    ...faultsFor(observed, 'audit'),
    ...observed.observation.nodes.flatMap(unshipped),
    ...agentFindings(observed, 'audit'),
  ],
};

/** Whether other audit devices, and the audit files of the servers, get their lines. */
export const auditDevices: Check<'cluster'> = {
  name: 'audit devices',
  observes: 'cluster',
  run: ({ observation }) =>
    onEachNode(observation, ({ audit_device_failure: failure, dropped_audit: dropped }, { machine, status }) => {
      const ip = ipOf(machine.address);
      return okUnless([
        ...(status?.audit_file_failures ?? []).map(({ file, reason }) => failingFile(ip, file, reason)),
        ...(failure === undefined ? [] : [failingDevice(machine.id, failure)]),
        ...dropped.map((loss) => droppedLines(ip, loss)),
      ]);
    }),
};

/** A log that is not shipped, or was deleted before it was shipped, to make room. */
function unshipped({ machine: { id }, status }: ObservedNode): Problem[] {
  const state = status?.audit;
  if (!state) return [];
  const { failure, pending, gaps, refusing } = state;
  const about = { severity: 'error', subject: node(id) } as const;
  const away = {
    ...about,
    code: 'QRT-AUDIT-UNSHIPPED',
    message: `${pending} bytes of the audit log of ${id} are not shipped: ${failure?.reason ?? 'the destination accepts less than the engine writes'}; ${roomOf(state)}`,
    fix: `${nodeCaFix(failure?.reason) ?? 'Bring the destination back.'} The machine is not destroyed before its log is shipped.`,
  };
  const full = {
    ...about,
    code: 'QRT-AUDIT-FULL',
    message: `the engine of ${id} refuses every request: it has no disk space left for its audit log, of which ${pending} bytes are not shipped`,
    fix: 'Bring the destination back: the engine answers again some seconds after it has received the oldest lines.',
  };
  const gap = {
    ...about,
    code: 'QRT-AUDIT-GAP',
    message: `${gaps} times the audit log of ${id} was deleted before it was shipped, to keep the disk from filling`,
    fix: 'These lines are lost. Find out why the destination was unavailable for so long; replacing the machine clears this problem.',
  };
  const isAway = failure !== null || pending > BEHIND_BYTES;
  return [...(refusing ? [full] : []), ...(isAway ? [away] : []), ...(gaps === 0 ? [] : [gap])];
}

/** For how long the destination may still be away, and what happens then. */
function roomOf({ room_s, when_full }: AuditState): string {
  const then = when_full === 'refuse' ? 'its engine refuses every request' : 'the oldest lines are deleted';
  const room =
    room_s === null
      ? 'there is space for about 300 MB'
      : `at the rate of the last hour there is space for ${duration(room_s * 1_000)}`;
  return `${room}, then ${then}`;
}

function failingFile(ip: string, file: string, reason: string): Problem {
  return {
    code: 'QRT-AUDIT-FILE',
    severity: 'error',
    subject: server(ip),
    message: `${file} on ${ip} does not get its audit lines: ${reason}`,
    fix: 'Correct that on the server. The newest 256 MiB wait in the node, and are appended afterwards.',
  };
}

function failingDevice(id: string, failure: string): Problem {
  return {
    code: 'QRT-AUDIT-DEVICE',
    severity: 'error',
    subject: node(id),
    message: `an audit device of ${id} fails, and misses every request: ${failure}`,
    fix: "Bring its receiver back, or remove the device. Requests are still served, and recorded in the node's own audit log.",
  };
}

function droppedLines(ip: string, { file, lines, at, record }: Observations['dropped_audit'][number]): Problem {
  return {
    code: 'QRT-AUDIT-DROPPED',
    severity: 'error',
    subject: server(ip),
    message: `${lines} audit lines never reached ${file} on ${ip}, the last at ${at}`,
    fix: `The node's own audit log may still have them. When you have dealt with the loss, run this as root on that server: rm '${record}'`,
  };
}

export const CHECKS = [audit, auditDevices];
