import { Command, Option } from 'commander';
import { findProjectDir, locationsOf, originalName, validName } from '../environment/index.js';
import { type CommandIO, interruptible, processIO } from '../lib/index.js';
import { hostKeyOf } from '../operations/store/pin-host-key.js';
import { type Shared, shareEnvironment } from '../operations/store/share.js';
import { readStack } from '../operations/store/stack.js';
import { hasCode } from '../schema/index.js';
import { isOnServer } from '../state/index.js';
import { hasStacks, synthesise } from '../terraform/synthesis.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { type DestinationOptions, destinationsOf } from './store/destination.js';
import { storeExecCommand } from './store/exec.js';
import { storeLogCommand } from './store/log.js';

interface MoveOptions extends DestinationOptions {
  readonly json: boolean;
}

const OF_BUCKETS = [
  'bucket',
  'stateBucket',
  'region',
  'prefix',
  'secretsPrefix',
  'kmsKey',
  'endpoint',
  'credentialsFile',
];

/** `quorate store move|log|exec ENV` */
export function storeCommand(io: CommandIO = processIO): Command {
  return new Command('store')
    .addCommand(moveCommand(io))
    .addCommand(storeLogCommand(io))
    .addCommand(storeExecCommand(io));
}

function moveCommand(io: CommandIO): Command {
  const forServer = (flags: string, description: string) => new Option(flags, description).conflicts(OF_BUCKETS);
  const command = environmentCommand('move', 'prod')
    .description(
      'move the store and a local Terraform state to a server or to buckets, on AWS the keys to Secrets Manager, and record the locations in cdktf.json. An interrupted move can be repeated',
    )
    .summary('move the store and the Terraform state to where all operators share them')
    .addOption(
      forServer('--ssh <host:path>', 'an existing directory on a server that ssh logs in to: [USER@]HOST:/PATH'),
    )
    .addOption(forServer('--port <port>', "SSH port of that server (default: that of each operator's configuration)"))
    .addOption(forServer('--host-key <key>', 'its public host key (default: the one that it shows to your ssh)'))
    .option(
      '--bucket <name>',
      'an existing bucket: its name on S3, gs://BUCKET, or https://ACCOUNT.blob.core.windows.net/CONTAINER (default: that of the Terraform state, if it is in S3)',
    )
    .option('--state-bucket <name>', 'an existing bucket for a local Terraform state (default: the state stays)')
    .option('--region <region>', 'region of the bucket and of Secrets Manager (default: that of the Terraform state)')
    .option('--prefix <prefix>', "prefix of every object's key (default: quorate/ENVIRONMENT/)")
    .option('--secrets-prefix <prefix>', "prefix of every secret's name (default: quorate/ENVIRONMENT/)")
    .option('--kms-key <id>', 'KMS key that encrypts objects and secrets (default: those of the services)')
    .option('--endpoint <url>', 'URL of S3-compatible object storage (default: S3)')
    .option('--no-server-side-encryption', 'for S3-compatible storage that rejects requests to encrypt objects')
    .option('--credentials-file <path>', 'credentials for the bucket (default: where the AWS tools find them)')
    .option('--json', 'print the old and the new locations as JSON', false)
    .action((given: string, options: MoveOptions) => move(io, given, options));
  return withExitCodes(command, { 0: 'moved, or already there', 1: 'refused or failed; run it again' });
}

async function move(io: CommandIO, given: string, options: MoveOptions): Promise<void> {
  const projectDir = findProjectDir(io.cwd);
  const name = originalName(projectDir, validName(given));
  const progress = options.json ? () => undefined : io.note;
  const present = locationsOf(projectDir).stores[name];
  const stack = await stackOf(io, projectDir, name, options);
  const asked = destinationsOf(name, options, present, stack?.configuration);
  const hostKey = isOnServer(asked.store) ? await hostKeyOf(asked.store, present) : null;
  const { store, state } = hostKey ? destinationsOf(name, { ...options, hostKey }, present, undefined) : asked;
  const shared = await interruptible((signal) =>
    shareEnvironment({ projectDir, name, to: store, stateTo: state, stack, signal, progress }),
  );
  const { notes, ...moved } = shared;
  for (const note of notes) io.note(note);
  io.print(options.json ? JSON.stringify(moved, null, 2) : summary(name, shared));
}

/** A store alone can move without its stack, which may not exist yet. */
async function stackOf({ note }: CommandIO, projectDir: string, name: string, options: MoveOptions) {
  if (!hasStacks(projectDir)) return undefined;
  try {
    return readStack(await synthesise(projectDir, name, { note }));
  } catch (error) {
    const isKnown = options.bucket !== undefined || name in locationsOf(projectDir).stores;
    const needsStack = !isKnown || options.ssh !== undefined || options.stateBucket !== undefined;
    if (needsStack || !hasCode(error, 'QRT-SYNTH', 'QRT-REVIEW-PLAN')) throw error;
    return undefined;
  }
}

function summary(name: string, { to, changed, state }: Shared): string {
  const lines = [
    `the store of ${name} is ${changed ? '' : 'already '}in ${to}`,
    ...(state ? [`its Terraform state is ${state.changed ? '' : 'already '}in ${state.to}`] : []),
  ].join('\n');
  return changed || state?.changed ? `${lines}; commit cdktf.json, so that every checkout finds it` : lines;
}
