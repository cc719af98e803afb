import {
  BLOCK_PORTS,
  deployCommand,
  type FaultKind,
  hasPortBlock,
  listenerOf,
  type NodeFault,
  PORTS,
  UNWRITABLE_FIX,
} from '../schema/index.js';
import type { PlanProblem } from './model/index.js';

/** With these a node has no newer data than when they began, and takes part in no write. */
const WITHOUT_LOG: readonly FaultKind[] = ['log', 'disk', 'unwritable'];

/** With these a node's engine does not start. */
export const DISK_FAULTS: readonly FaultKind[] = ['disk', 'unwritable'];

/** Health code of a standby without a leader: it was cut off, or does not know the newly elected leader yet. */
export const CUT_OFF_CODE = 474;

/** Whether the node stands still, although its engine may say that it is a standby. */
export function standsStill({ faults }: { readonly faults: readonly NodeFault[] }): boolean {
  return faults.some(({ kind }) => WITHOUT_LOG.includes(kind));
}

interface FaultyNode {
  readonly id: string;
  /** @default one with the usual ports */
  readonly address?: string;
}

/**
 * A fault that a node's agent found, in words for its operator, with what helps.
 *
 * @param hasLeader without one, no node can join or be replaced. @default true
 */
export function faultProblem(
  { kind, since, reason }: NodeFault,
  { id, address = '' }: FaultyNode,
  environment: string,
  hasLeader = true,
): PlanProblem {
  const blocks = hasPortBlock(address) ? `the ports ${BLOCK_PORTS.first} to ${BLOCK_PORTS.last}` : undefined;
  const deploy = `\`${deployCommand(environment)}\``;
  const rejoin = `\`quorate node rejoin ${environment} ${id}\``;
  const replacement = `If the disk is lost, power the machine off: \`quorate heal ${environment}\` replaces a machine that is off.`;
  const withLeader = (advice: string) => (hasLeader ? ` ${advice}` : '');
  switch (kind) {
    case 'port':
      return {
        code: 'QRT-CLUSTER-PORT',
        message: `the other nodes have not reached ${id} since ${since}: ${reason}`,
        fix: `Run ${deploy}: it starts the engine again, which opens the port.`,
      };
    case 'port-taken':
      return {
        code: 'QRT-CLUSTER-PORT',
        message: `the other nodes have not reached ${id} since ${since}: ${reason}`,
        fix: `Stop that process: \`ss -ltnp 'sport = :${listenerOf(address, 'cluster').port}'\` on that machine shows it. The engine then restarts by itself.`,
      };
    case 'log':
      return {
        code: 'QRT-CUT-OFF',
        message: `${id} has not replicated since ${since}: ${reason}`,
        fix: `Let all nodes reach each other on ${blocks ?? `port ${PORTS.cluster}`}: a firewall is the usual reason.${withLeader(`If they do, let it join again: ${rejoin}.`)}`,
      };
    case 'leader':
      return {
        code: 'QRT-CUT-OFF',
        message: `${id} has been unreachable since ${since}: ${reason}`,
        fix: `Let all nodes reach each other on ${blocks ?? `the ports ${PORTS.api} and ${PORTS.cluster}`}: a firewall is the usual reason. If they do, or if there is no leader, run ${deploy}: it restarts a leader that hangs.`,
      };
    case 'data':
      return {
        code: 'QRT-DATA-DAMAGED',
        message: `the engine of ${id} exits whenever it is started, because its data is damaged: ${reason}`,
        fix: hasLeader
          ? `Run ${deploy}: the node joins again and gets the data of the others. ${rejoin} does only that.`
          : `Bring the other nodes back first. Once they have a leader, ${deploy} gives this node their data.`,
      };
    case 'audit':
      return {
        code: 'QRT-AUDIT-LOG',
        message: `${id} has been unable to write its audit log since ${since}, and fails requests as the leader: ${reason}`,
        fix: `Repair the log or the device; \`quorate logs ${environment} ${id}\` shows the engine's error. The node then returns by itself.`,
      };
    case 'unrecorded':
      return {
        code: 'QRT-AUDIT-LOG',
        message: `the leader ${id} has not recorded a request in its audit log since ${since}: ${reason}`,
        fix: `Run ${deploy}: it enables an audit device that was disabled. If that does not help, check the other audit devices, and \`quorate logs ${environment} ${id}\`.`,
      };
    case 'disk':
      return {
        code: 'QRT-DISK-HANGS',
        message: `the disk of ${id} has not responded since ${since}: ${reason}`,
        fix: `Bring the disk back: the engine is started again by itself then.${withLeader(replacement)}`,
      };
    case 'unwritable':
      return {
        code: 'QRT-DISK-UNWRITABLE',
        message: `the disk of ${id} has rejected writes since ${since}: ${reason}`,
        fix: `${UNWRITABLE_FIX} The node then returns by itself.${withLeader(replacement)}`,
      };
    case 'connections':
      return {
        code: 'QRT-NO-CONNECTIONS',
        message: `clients have been unable to connect to ${id} since ${since}: ${reason}`,
        fix: `Find the clients that keep connections open (\`ss -tn\` on its machine), or raise the limit of open files. \`quorate logs ${environment} ${id}\` shows the engine's error.`,
      };
    case 'clock':
      return {
        code: 'QRT-CLOCK-SKEW',
        message: `the clock of ${id} is wrong: ${reason}`,
        fix: 'Synchronize it with NTP. The node then returns by itself.',
      };
    case 'unreached':
      return {
        code: 'QRT-CLUSTER-PORT',
        message: `the other nodes have not reached the leader ${id} since ${since}: ${reason}`,
        fix: `Let all nodes reach each other on ${blocks ?? `port ${PORTS.cluster}`}: a firewall is the usual reason.`,
      };
  }
}
