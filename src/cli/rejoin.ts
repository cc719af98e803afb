import type { Command } from 'commander';
import { type CommandIO, counted, processIO } from '../lib/index.js';
import { joinJob, type RejoinedMember, rejoinJob } from '../operations/members/rejoin.js';
import { removeJob } from '../operations/members/remove.js';
import { stepDownJob } from '../operations/members/step-down.js';
import { seconds } from '../schema/index.js';
import { asDayTwo, type DayTwoCommand } from './day-two.js';
import { environmentCommand } from './exit.js';

/** `quorate node join ENV NODE`: joins an empty node to the cluster. */
export function joinCommand(io: CommandIO = processIO): Command {
  return memberCommand(io, 'join', joinJob);
}

/** `quorate node rejoin ENV NODE`: wipes a node and joins it to the cluster again. */
export function rejoinCommand(io: CommandIO = processIO): Command {
  return memberCommand(io, 'rejoin', rejoinJob);
}

function memberCommand(
  io: CommandIO,
  kind: string,
  job: (node: string) => ReturnType<DayTwoCommand<RejoinedMember>['prepare']>,
): Command {
  const command = environmentCommand(kind).argument('<node>', 'id of the node, as `quorate status` shows it');
  return asDayTwo(io, command, (_name: string, node: string) => ({
    kind,
    prepare: () => job(node),
    render: ({ voters }) => `${node} is a member: ${counted(voters.length, 'voter')} (${voters.join(', ')})`,
  }));
}

/** `quorate node step-down ENV`: makes the active node step down, so that another voter is elected. */
export function stepDownCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('step-down').description(
    'make the active node step down; another voter is elected, and it cannot be chosen',
  );
  return asDayTwo(io, command, () => ({
    kind: 'step-down',
    prepare: () => stepDownJob,
    render: ({ from, to, duration_ms }) => `${from} stepped down, ${to} is the leader after ${seconds(duration_ms)}`,
  }));
}

/** `quorate node remove ENV NODE`: removes a dead or non-voting node from the Raft configuration. */
export function removeCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('remove')
    .description(
      'remove a dead or non-voting node from the Raft configuration; refused if the cluster would then survive fewer failures',
    )
    .argument('<node>', 'id of the node, as `quorate node peers` shows it')
    .option('--lost', 'confirm that this node, which cannot be reached, is off and stays off', false);
  return asDayTwo(io, command, (_name: string, node: string, { lost }: { lost: boolean }) => ({
    kind: 'remove',
    prepare: () => removeJob(node, lost),
    render: ({ removed, voters, quorum, tolerance }) =>
      `${removed} is no longer a member: ${counted(voters.length, 'voter')}, quorum ${quorum}, tolerance ${tolerance}`,
  }));
}
