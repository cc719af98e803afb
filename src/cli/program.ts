import { Command } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { processShell, type Shell } from '../lib/index.js';
import { QuorateError } from '../schema/index.js';

type Listed = readonly [summary: string, load: (shell: Shell) => Promise<Command>];

/** Commands by their heading in the help. Each is loaded only when it is called, so that `quorate` starts fast. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, Listed>>>> = {
  'Begin here:': {
    init: [
      'create a project in this directory, or add what an existing one lacks; no file is overwritten',
      async (shell) => (await import('./init.js')).initCommand(shell),
    ],
    deploy: [
      'deploy a stack of the project: plan it, review it, apply it',
      async (shell) => (await import('./deploy.js')).deployCommand(shell),
    ],
    status: [
      'show the cluster: leader, voters, tolerance, problems and their fixes',
      async (shell) => (await import('./status.js')).statusCommand(shell),
    ],
    env: [
      'print the environment variables with which `vault` and `bao` find and trust the cluster',
      async (shell) => (await import('./login.js')).envCommand(shell),
    ],
    down: [
      'remove a local environment: processes, data, keys and Terraform state',
      async (shell) => (await import('./down.js')).downCommand(shell),
    ],
  },
  'Every day:': {
    login: ['print a token', async (shell) => (await import('./login.js')).loginCommand(shell)],
    exec: ['run a command as a client of the cluster', async (shell) => (await import('./exec.js')).execCommand(shell)],
    diff: [
      'plan a stack and show what would change, and whether the cluster keeps its quorum',
      async () => (await import('./diff.js')).diffCommand(),
    ],
    upgrade: [
      'change a stack to the newest safe release of its engine, and show the review',
      async (shell) => (await import('./upgrade.js')).upgradeCommand(shell),
    ],
    plan: [
      'show what would be done to the membership',
      async (shell) => (await import('./plan.js')).planCommand(shell),
    ],
    watch: ['follow an operation live', async (shell) => (await import('./watch.js')).watchCommand(shell)],
    peers: [
      'show the Raft configuration, as the active node reports it',
      async (shell) => (await import('./peers.js')).peersCommand(shell),
    ],
    snapshot: [
      'take, list, verify, copy and prune snapshots',
      async (shell) => (await import('./snapshot.js')).snapshotCommand(shell),
    ],
    monitor: [
      'write what Prometheus and Grafana need',
      async (shell) => (await import('./monitor.js')).monitorCommand(shell),
    ],
    drill: [
      'cause a fault, measure its effect, and undo it',
      async (shell) => (await import('./drill.js')).drillCommand(shell),
    ],
    compact: ['reclaim disk space', async (shell) => (await import('./compact.js')).compactCommand(shell)],
    connect: [
      'forward a local port to a private cluster',
      async (shell) => (await import('./connect.js')).connectCommand(shell),
    ],
    lab: ['guided exercises on a lab', async (shell) => (await import('./lab.js')).labCommand(shell)],
    rehearse: [
      'try an upgrade on an isolated copy of any Vault or OpenBao, or verify its backup',
      async (shell) => (await import('./rehearse.js')).rehearseUpgradeCommand(shell),
    ],
    adopt: [
      'take over a cluster that Quorate did not create',
      async (shell) => (await import('./adopt.js')).adoptCommand(shell),
    ],
    rename: [
      'give an environment another name, and keep its machines',
      async (shell) => (await import('./rename.js')).renameCommand(shell),
    ],
    destroy: [
      'destroy everything in a stack; refused where deletion protection is on',
      async (shell) => (await import('./deploy.js')).destroyCommand(shell),
    ],
  },
  'When something is wrong:': {
    doctor: [
      'check that this host has what a deploy needs, and say how to install what is missing',
      async (shell) => (await import('./doctor.js')).doctorCommand(shell),
    ],
    logs: [
      'show the logs of agents and engines, also of a node that does not start',
      async (shell) => (await import('./logs.js')).logsCommand(shell),
    ],
    support: [
      'write an archive for a bug report, without secrets',
      async (shell) => (await import('./support.js')).supportCommand(shell),
    ],
    heal: ['replace lost machines, repair members', async (shell) => (await import('./heal.js')).healCommand(shell)],
    secret: [
      'compare single secrets with a snapshot, restore them, and rescue those that only one node can read',
      async (shell) => (await import('./secret.js')).secretCommand(shell),
    ],
    restore: ['restore a snapshot', async (shell) => (await import('./restore.js')).restoreCommand(shell)],
    recover: [
      'repair the storage, or recover from a lost quorum',
      async (shell) => (await import('./recover.js')).recoverCommand(shell),
    ],
    rollback: [
      'roll back while no node of the new version has been the leader',
      async (shell) => (await import('./rollback.js')).rollbackCommand(shell),
    ],
    failover: [
      'fail over to a standby environment, or to the non-voters (followers)',
      async (shell) => (await import('./failover.js')).failoverCommand(shell),
    ],
    pause: [
      'stop deploys and healing until it is resumed',
      async (shell) => (await import('./pause.js')).pauseCommand(shell),
    ],
    resume: [
      'end a pause; the next deploy continues what was stopped',
      async (shell) => (await import('./pause.js')).resumeCommand(shell),
    ],
    'step-down': [
      'move leadership away from the active node',
      async (shell) => (await import('./rejoin.js')).stepDownCommand(shell),
    ],
    remove: ['remove a member', async (shell) => (await import('./rejoin.js')).removeCommand(shell)],
    join: [
      'join an empty node of the stack to the cluster',
      async (shell) => (await import('./rejoin.js')).joinCommand(shell),
    ],
    rejoin: [
      'remove a node from the cluster, wipe its data, and join it again',
      async (shell) => (await import('./rejoin.js')).rejoinCommand(shell),
    ],
    configure: [
      'repair the settings of the engine',
      async (shell) => (await import('./configure.js')).configureCommand(shell),
    ],
  },
  'Keys and key holders:': {
    keys: [
      'show, rotate, replace and verify keys and key shares',
      async (shell) => (await import('./keys.js')).keysCommand(shell),
    ],
    unseal: [
      'unseal every sealed node with one key share',
      async (shell) => (await import('./unseal.js')).unsealCommand(shell),
    ],
    certs: [
      'show, renew and replace the certificates of the nodes',
      async (shell) => (await import('./certs.js')).certsCommand(shell),
    ],
    evidence: [
      'report to auditors what happened in a year',
      async (shell) => (await import('./evidence.js')).evidenceCommand(shell),
    ],
    store: [
      'the environment store: lock, journal, key shares and keys that operators share',
      async (shell) => (await import('./store.js')).storeCommand(shell),
    ],
  },
  'For CI and build machines:': {
    review: [
      'review a plan: what changes and why, security, quorum',
      async () => (await import('./review.js')).reviewCommand(),
    ],
    permissions: [
      'print the permissions that a stack needs on AWS, Azure or Google Cloud',
      async (shell) => (await import('./permissions.js')).permissionsCommand(shell),
    ],
    image: [
      'build, list, verify, sign and prune machine images',
      async (shell) => (await import('./image.js')).imageCommand(shell),
    ],
    engine: [
      'list, add, fetch and verify engine binaries, check for new releases, and transfer engines to offline sites',
      async (shell) => (await import('./engine.js')).engineCommand({ print: shell.print, note: shell.note }),
    ],
    provider: [
      'use the provider in Terraform and OpenTofu configurations (HCL)',
      async (shell) => (await import('./provider.js')).providerCommand(shell),
    ],
  },
};

const COMMANDS = Object.entries(GROUPS).flatMap(([group, commands]) =>
  Object.entries(commands).map(([name, [summary, load]]) => ({ group, name, summary, load })),
);

/** The program with the one command that the arguments name. When they name none, it only lists the commands. */
export async function programFor([first, second]: readonly string[], shell: Shell = processShell): Promise<Command> {
  const named = COMMANDS.find(({ name }) => name === (first === 'help' ? second : first));
  if (named && first !== 'help') assertRunsOn(process.platform, named.name);
  if (named) return programOf([await loaded(named, shell)]);
  // Commander also finds a command after options, as in `quorate -- status`.
  if (second !== undefined) return await wholeProgram(shell);
  return programOf(COMMANDS.map(({ name, summary, group }) => new Command(name).summary(summary).helpGroup(group)));
}

function assertRunsOn(system: string, command: string): void {
  if (system !== 'win32' || command === 'review') return;
  throw new QuorateError('QRT-PLATFORM', 'only `quorate review` runs on Windows', 'Use WSL 2.');
}

/** The program with all commands. */
export async function wholeProgram(shell: Shell = processShell): Promise<Command> {
  return programOf(await Promise.all(COMMANDS.map((one) => loaded(one, shell))));
}

async function loaded({ group, summary, load }: (typeof COMMANDS)[number], shell: Shell): Promise<Command> {
  const command = await load(shell);
  return command
    .summary(summary)
    .description(command.description() || summary)
    .helpGroup(group);
}

function programOf(commands: readonly Command[]): Command {
  const program = new Command('quorate')
    .description('Immutable, highly available Vault and OpenBao clusters, the Terraform way')
    .version(packageJson.version)
    .commandsGroup('Begin here:')
    .helpCommand(true);
  for (const command of commands) program.addCommand(command);
  throwInsteadOfExiting(program);
  return program;
}

function throwInsteadOfExiting(command: Command): void {
  command.exitOverride();
  for (const one of command.commands) throwInsteadOfExiting(one);
}
