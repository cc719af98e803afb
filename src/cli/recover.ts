import { Command, Option } from 'commander';
import type { JobContext } from '../cluster/index.js';
import { findProjectDir } from '../environment/index.js';
import { type CommandIO, counted, interruptible, processIO } from '../lib/index.js';
import { readCluster } from '../operations/job/run.js';
import { earlierNodesJob } from '../operations/recover/earlier-nodes.js';
import { finishRecoveryJob } from '../operations/recover/finish.js';
import { movedServersJob } from '../operations/recover/moved.js';
import { quorumLoss, recoverQuorumJob } from '../operations/recover/quorum.js';
import { startRecoveryJob } from '../operations/recover/start.js';
import { deleteStorageJob, listStorage, readStorage, recoveryTokenJob } from '../operations/recover/storage.js';
import type { LostQuorum } from '../operations/recover/survivors.js';
import { serversIn } from '../platforms/index.js';
import { deployCommand, QuorateError, seconds } from '../schema/index.js';
import { configurationOf } from '../terraform/synthesis.js';
import { confirm } from './confirm.js';
import { asDayTwo, type DayTwoOptions, dayTwoOptions, deployed, runDayTwo } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { personalShares, takesShares } from './unseal/own-shares.js';
import { ownInput, renderTurn, type ShareInput } from './unseal/read-share.js';

type ConfirmedOptions = DayTwoOptions & { readonly yes: boolean };

/** `quorate recover start|token|list|read|delete|finish|quorum ENV`. */
export function recoverCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  return new Command('recover')
    .description(
      "repair the storage in the engine's recovery mode, while the cluster is down; or recover from a lost quorum",
    )
    .addCommand(startCommand(io))
    .addCommand(tokenCommand(io, input))
    .addCommand(listCommand(io))
    .addCommand(readCommand(io))
    .addCommand(deleteCommand(io))
    .addCommand(finishCommand(io))
    .addCommand(quorumCommand(io));
}

function startCommand(io: CommandIO): Command {
  const command = environmentCommand('start')
    .description('stop every node and start this one in recovery mode; the cluster is down until `recover finish`')
    .argument('<node>', 'node whose storage to repair, as `quorate status` shows it')
    .option('--yes', 'do not ask', false);
  return asDayTwo(io, command, (name: string, node: string, options: ConfirmedOptions) => ({
    kind: 'recover-start',
    prepare: async () => {
      if (!options.yes && !options.plan) await confirm(io, name, `the outage of ${name} for a recovery`);
      return startRecoveryJob(node);
    },
    render: ({ halted }) =>
      [
        `${node} is in recovery mode; stopped: ${halted.join(', ') || 'no other node'}`,
        `continue with: quorate recover token ${name}; end with: quorate recover finish ${name}`,
      ].join('\n'),
  }));
}

function finishCommand(io: CommandIO): Command {
  const command = environmentCommand('finish').description(
    'start the recovered node alone, then join the others to it again',
  );
  return asDayTwo(io, command, () => ({
    kind: 'recover-finish',
    prepare: () => finishRecoveryJob,
    render: ({ leader, voters, recovery_ms }) =>
      `${leader} is the leader of ${counted(voters.length, 'voter')}, all verified, after ${seconds(recovery_ms)}`,
  }));
}

/** `quorate recover token ENV` */
function tokenCommand(io: CommandIO, input: ShareInput): Command {
  const command = environmentCommand('token')
    .description(
      'enter your key share (a lab has its own) to generate the recovery token; the other commands use it, and it is not shown',
    )
    .summary('enter a share for the recovery token');
  const source = takesShares(io, command, input);
  return asDayTwo(io, command, (name: string) => ({
    kind: 'recover-token',
    prepare: async (environment, spec) => recoveryTokenJob(await personalShares(source, { environment, spec })),
    render: ({ given, required, made }) =>
      made
        ? `the recovery token is ready; browse the storage with: quorate recover list ${name}`
        : renderTurn({ given, required }),
  }));
}

interface QuorumOptions extends ConfirmedOptions {
  readonly lost: readonly string[];
  readonly acceptLoss: boolean;
  readonly earlierNodes: boolean;
  readonly moved: boolean;
}

/** `quorate recover quorum ENV` */
function quorumCommand(io: CommandIO): Command {
  const command = environmentCommand('quorum')
    .description(
      'recover from a lost quorum: the surviving node with the newest data continues alone. Shows first what is lost',
    )
    .summary('recover from a lost quorum')
    .option('--lost <nodes...>', 'machines that cannot be reached and will not come back', [])
    .option('--earlier-nodes', 'after all servers were reverted: continue with the nodes that they had then', false)
    .addOption(
      new Option('--moved', 'after the servers got other addresses: give the nodes those in the stack')
        .default(false)
        .conflicts('earlierNodes'),
    )
    .option('--yes', 'do not ask for the name of the environment', false)
    .option('--accept-loss', 'do not ask for the name of the survivor either', false);
  return dayTwoOptions(command).action((name: string, options: QuorumOptions) => {
    if (options.earlierNodes) return recoverEarlierNodes(io, name, options);
    if (options.moved) return recoverMoved(io, name, options);
    return runDayTwo(io, name, options, {
      kind: 'recover-quorum',
      // Ask while the lock is held: nobody else can change the cluster between the question and the recovery.
      prepare: () => async (context, interrupted) => {
        const loss = await quorumLoss(context, options.lost, interrupted);
        if (!options.plan && loss !== null) await askTwice(io, name, loss, options);
        return await recoverQuorumJob(options.lost)(context, interrupted);
      },
      render: ({ node, recovery_ms }) =>
        `${node} is the only voter and accepts writes${recovery_ms === null ? '' : `, after ${seconds(recovery_ms)}`}; continue with: ${deployCommand(name)}`,
    });
  });
}

function recoverEarlierNodes(io: CommandIO, name: string, options: QuorumOptions): Promise<void> {
  return runDayTwo(io, name, options, {
    kind: 'recover-earlier-nodes',
    prepare: (environment) => async (context, interrupted) => {
      const job = await earlierNodesJob(environment, options.lost)(context, interrupted);
      if (!options.yes && !options.plan) await confirm(io, name, `the return of ${name} to its earlier nodes`);
      return job;
    },
    render: ({ nodes }) =>
      `${nodes.join(', ')} are the members again. To stay on their version, put it back into the stack; then continue with: ${deployCommand(name)}`,
  });
}

function recoverMoved(io: CommandIO, name: string, options: QuorumOptions): Promise<void> {
  return runDayTwo(io, name, options, {
    kind: 'recover-moved',
    prepare: async (environment) => {
      const servers = serversIn(await configurationOf(findProjectDir(io.cwd), name, io));
      return async (context, interrupted) => {
        const job = await movedServersJob(environment, servers, options.lost)(context, interrupted);
        if (options.lost.length > 0) io.note(`Writes that only ${options.lost.join(', ')} had applied are lost.`);
        if (!options.yes && !options.plan) await confirm(io, name, `the recovery of ${name} at its new addresses`);
        return job;
      };
    },
    render: ({ nodes }) =>
      `${nodes.join(', ')} have their new addresses, and the cluster accepts writes; continue with: ${deployCommand(name)}`,
  });
}

async function askTwice(
  io: CommandIO,
  name: string,
  { node, text }: LostQuorum,
  { yes, acceptLoss }: QuorumOptions,
): Promise<void> {
  io.note(text);
  if (!yes) await confirm(io, name, `the recovery of ${name}`);
  if (acceptLoss) return;
  if (!io.interactive) {
    throw new QuorateError(
      'QRT-CONFIRM',
      'the loss was not accepted: there is no terminal to ask on',
      'Add --accept-loss as well, once you have read what is lost. Nothing was changed.',
    );
  }
  await confirm(io, node, `the data loss of continuing with ${node}`);
}

const WHERE = 'path in the storage, for example sys/policy/';

/** `quorate recover list ENV [PATH]` */
function listCommand(io: CommandIO): Command {
  const command = environmentCommand('list')
    .description('list the entries below a path of the storage')
    .argument('[path]', WHERE, '')
    .option('--json', 'print it as JSON', false)
    .action(async (name: string, path: string, { json }: { json: boolean }) => {
      const names = await reading(io, name, (context) => listStorage(context, path));
      io.print(json ? JSON.stringify(names, null, 2) : names.join('\n'));
    });
  return withExitCodes(command, { 0: 'listed', 1: 'failed' });
}

/** `quorate recover read ENV PATH` */
function readCommand(io: CommandIO): Command {
  const command = environmentCommand('read')
    .description('print an entry of the storage, decrypted; it may hold secrets')
    .argument('<path>', WHERE)
    .option('--json', 'print it as JSON', false)
    .action(async (name: string, path: string, { json }: { json: boolean }) => {
      const value = await reading(io, name, (context) => readStorage(context, path));
      io.print(json ? JSON.stringify({ path, value }, null, 2) : value);
    });
  return withExitCodes(command, { 0: 'printed', 1: 'no such entry, or failed' });
}

/** `quorate recover delete ENV PATH` */
function deleteCommand(io: CommandIO): Command {
  const command = environmentCommand('delete')
    .description('delete an entry of the storage; only a snapshot can bring it back')
    .argument('<path>', WHERE)
    .option('--yes', 'do not ask', false);
  return asDayTwo(io, command, (name: string, path: string, options: ConfirmedOptions) => ({
    kind: 'recover-delete',
    prepare: async () => {
      if (!options.yes && !options.plan) await confirm(io, name, `the deletion of ${path}`);
      return deleteStorageJob(path);
    },
    render: ({ deleted }) => `${deleted} is deleted`,
  }));
}

async function reading<T>(io: CommandIO, name: string, read: (context: JobContext) => Promise<T>): Promise<T> {
  const { environment, spec } = await deployed(io.cwd, name);
  return await interruptible((signal) => readCluster(environment, spec, read, signal));
}
