// Why a node cannot be asked although its server answers. None of these is a reason to declare it lost.
import { createHash } from 'node:crypto';
import { endOfOutput } from '../../lib/index.js';
import { deployCommand, ipOf, type Problem, type QuorateError, reasonOf } from '../../schema/index.js';
import type { EnrolledMachine } from '../machine-registry.js';

const hostOf = ({ host, instance }: EnrolledMachine) => host?.address ?? instance;

const SWAP_BACK = 'Give each server its own address and name back, and restart it.';

/** The error of a login, or the server whose pinned key has answered instead. */
export function loginRefusal(error: QuorateError, machine: EnrolledMachine, all: readonly EnrolledMachine[]): Problem {
  const { code, message, fix } = error;
  const isPresented = (other: EnrolledMachine) => {
    const key = other.host?.host_key?.split(' ')[1];
    const fingerprint = key && createHash('sha256').update(key, 'base64').digest('base64').slice(0, -1);
    return fingerprint && reasonOf(error.cause).includes(fingerprint);
  };
  const other = code === 'QRT-HOST-KEY' && all.find((one) => hostOf(one) !== hostOf(machine) && isPresented(one));
  if (!other) return { code, message, fix };
  return {
    code,
    message: `${hostOf(machine)}, the server of ${machine.id}, presents the host key of ${hostOf(other)}, the server of ${other.id}: their addresses were swapped, or it is a clone`,
    fix: `${SWAP_BACK} If it is a clone that replaces the server, give it a new host key, put that into the stack as \`hostKey\`, and deploy.`,
  };
}

/** The login leads to the server of another node, so the machine may well exist elsewhere. */
export function misplaced(machine: EnrolledMachine, other: { id: string; home?: string | undefined }): Problem {
  return {
    code: 'QRT-HOST-MISPLACED',
    message: `${hostOf(machine)} does not have its node ${machine.id}, but ${other.id}, which belongs on ${other.home}: addresses or names were swapped`,
    fix: `${SWAP_BACK} If it is a clone, bring ${other.home} back first: a deploy then replaces the copy.`,
  };
}

/** @param reason what the shell has said about the tunnel's binary */
export function notExecutable(machine: EnrolledMachine, reason: string, environment: string): Problem {
  return {
    code: 'QRT-HOST-UNFIT',
    message: `${hostOf(machine)} answers, but does not run the binaries of ${machine.id}: ${reason}`,
    fix: `A mount with noexec or fapolicyd forbids that. \`quorate doctor ${environment}\` shows which, and its fix.`,
  };
}

/** @param journal the end of the journal of its units */
export function notStarting(machine: EnrolledMachine, journal: string, environment: string): Problem {
  const lines = journal.split('\n').filter((line) => /error/i.test(line));
  const reason = endOfOutput(lines.join('\n'), 1);
  return {
    code: 'QRT-MACHINE-START',
    message: `${hostOf(machine)} answers, but the agent of ${machine.id} has not started${reason && `: ${reason}`}`,
    fix: `If that lasts, check that the server has the address ${ipOf(machine.address)}, correct what \`quorate logs ${environment} ${machine.id} --platform\` reports, and run \`${deployCommand(environment)}\`.`,
  };
}

export function onlySshFails(machine: EnrolledMachine): Problem {
  const host = hostOf(machine);
  return {
    code: 'QRT-HOST-UNREACHABLE',
    message: `${machine.id} answers on ${ipOf(machine.address)}, but ssh does not reach its host ${host} from this workstation`,
    fix: `Try \`ssh ${host}\`. Every operator needs the stack's SSH aliases and jump hosts in ~/.ssh/config.`,
  };
}
