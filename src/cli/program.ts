import { Command, Option } from 'commander';
import packageJson from '../../package.json' with { type: 'json' };
import { type CommandIO, processIO } from '../lib/index.js';
import { QuorateError } from '../schema/index.js';

type Listed = readonly [summary: string, load: (io: CommandIO) => Promise<Command>];

/** The commands of `node`. */
const OF_NODES: Readonly<Record<string, Listed>> = {
  peers: [
    'show the Raft configuration, as the active node reports it',
    async (io) => (await import('./peers.js')).peersCommand(io),
  ],
  'step-down': [
    'move leadership away from the active node',
    async (io) => (await import('./rejoin.js')).stepDownCommand(io),
  ],
  remove: ['remove a member', async (io) => (await import('./rejoin.js')).removeCommand(io)],
  join: ['join an empty node of the stack to the cluster', async (io) => (await import('./rejoin.js')).joinCommand(io)],
  rejoin: [
    'remove a node from the cluster, wipe its data, and join it again',
    async (io) => (await import('./rejoin.js')).rejoinCommand(io),
  ],
};

/** What `quorate --help` lists, in lines that fit 80 columns. */
const EVERYDAY: Readonly<Record<string, string>> = {
  init: 'create a project',
  diff: 'show what a deploy would change',
  deploy: 'plan, review and apply a stack',
  status: "show the cluster's health, its problems and their fixes",
  login: 'log in, or create the first administrators',
  exec: 'run a command as a client of the cluster',
  upgrade: 'put the newest safe release into the stack',
  reboot: 'patch and reboot the servers, one at a time',
  snapshot: 'take, list and verify backups',
  heal: 'repair the cluster, and do its routine work',
  logs: 'show the logs of the nodes',
  doctor: 'check the workstation and the servers',
};

/** Commands by their heading in the help. Each is loaded only when it is called, so that `quorate` starts fast. */
const GROUPS: Readonly<Record<string, Readonly<Record<string, Listed>>>> = {
  'Begin here:': {
    init: [
      'create a project in this directory, or add what an existing one lacks; no file is overwritten',
      async (io) => (await import('./init.js')).initCommand(io),
    ],
    deploy: [
      'deploy a stack of the project: plan it, review it, apply it',
      async (io) => (await import('./deploy.js')).deployCommand(io),
    ],
    status: [
      'show the cluster: leader, voters, tolerance, problems and their fixes',
      async (io) => (await import('./status.js')).statusCommand(io),
    ],
    env: [
      'print the environment variables with which `vault` and `bao` find and trust the cluster',
      async (io) => (await import('./env.js')).envCommand(io),
    ],
    down: [
      'remove a local environment: processes, data, keys and Terraform state',
      async (io) => (await import('./down.js')).downCommand(io),
    ],
    completion: [
      'print the completion script for bash, zsh or fish',
      async (io) => (await import('./completion.js')).completionCommand(io, (name) => programFor([name])),
    ],
  },
  'Every day:': {
    login: ['log in, or create the first administrators', async (io) => (await import('./login.js')).loginCommand(io)],
    exec: ['run a command as a client of the cluster', async (io) => (await import('./exec.js')).execCommand(io)],
    diff: [
      'plan a stack and show what would change, and whether the cluster keeps its quorum',
      async () => (await import('./diff.js')).diffCommand(),
    ],
    upgrade: [
      'change only files: put the newest safe release into a stack, and show the review',
      async (io) => (await import('./upgrade.js')).upgradeCommand(io),
    ],
    reboot: [
      'patch and reboot the servers, one at a time',
      async (io) => (await import('./reboot.js')).rebootCommand(io),
    ],
    plan: ['show what would be done to the membership', async (io) => (await import('./plan.js')).planCommand(io)],
    watch: ['follow an operation live', async (io) => (await import('./watch.js')).watchCommand(io)],
    snapshot: [
      'take, list, verify, copy and prune snapshots',
      async (io) => (await import('./snapshot.js')).snapshotCommand(io),
    ],
    monitor: [
      'write what Prometheus and Grafana need',
      async (io) => (await import('./monitor.js')).monitorCommand(io),
    ],
    drill: [
      'cause a fault, measure its effect, and undo it',
      async (io) => (await import('./drill.js')).drillCommand(io),
    ],
    compact: ['reclaim disk space', async (io) => (await import('./compact.js')).compactCommand(io)],
    connect: [
      'forward a local port to a private cluster',
      async (io) => (await import('./connect.js')).connectCommand(io),
    ],
    lab: ['guided exercises on a lab', async (io) => (await import('./lab.js')).labCommand(io)],
    rehearse: [
      'try an upgrade on an isolated copy of any Vault or OpenBao, or verify its backup',
      async (io) => (await import('./rehearse.js')).rehearseUpgradeCommand(io),
    ],
    adopt: [
      'take over a cluster that Quorate did not create',
      async (io) => (await import('./adopt.js')).adoptCommand(io),
    ],
    rename: [
      'give an environment another name, and keep its machines',
      async (io) => (await import('./rename.js')).renameCommand(io),
    ],
    destroy: [
      'destroy everything in a stack; refused where deletion protection is on',
      async (io) => (await import('./deploy.js')).destroyCommand(io),
    ],
  },
  'When something is wrong:': {
    doctor: [
      'check that this host and the servers have what a deploy needs, add what status finds, and print the fixes',
      async (io) => (await import('./doctor.js')).doctorCommand(io),
    ],
    logs: [
      'show the logs of agents and engines, also of a node that does not start',
      async (io) => (await import('./logs.js')).logsCommand(io),
    ],
    support: [
      'write an archive for a bug report, without secrets',
      async (io) => (await import('./support.js')).supportCommand(io),
    ],
    heal: ['repair the cluster, and do its routine work', async (io) => (await import('./heal.js')).healCommand(io)],
    secret: [
      'compare single secrets with a snapshot, restore them, and rescue those that only one node can read',
      async (io) => (await import('./secret.js')).secretCommand(io),
    ],
    restore: ['restore a snapshot', async (io) => (await import('./restore.js')).restoreCommand(io)],
    recover: [
      'repair the storage, or recover from a lost quorum',
      async (io) => (await import('./recover.js')).recoverCommand(io),
    ],
    rollback: [
      'roll back while no node of the new version has been the leader',
      async (io) => (await import('./rollback.js')).rollbackCommand(io),
    ],
    failover: [
      'fail over to a standby environment, or to the non-voters (followers)',
      async (io) => (await import('./failover.js')).failoverCommand(io),
    ],
    pause: [
      'stop deploys and healing until it is resumed',
      async (io) => (await import('./pause.js')).pauseCommand(io),
    ],
    resume: [
      'end a pause; the next deploy continues what was stopped',
      async (io) => (await import('./pause.js')).resumeCommand(io),
    ],
    node: ['list, remove and join single nodes, or move leadership', nodeCommand],
    configure: [
      'repair the settings of the engine',
      async (io) => (await import('./configure.js')).configureCommand(io),
    ],
  },
  'Keys and key holders:': {
    keys: [
      'show, rotate, replace and verify keys and key shares',
      async (io) => (await import('./keys.js')).keysCommand(io),
    ],
    unseal: [
      'unseal every sealed node with one key share',
      async (io) => (await import('./unseal.js')).unsealCommand(io),
    ],
    certs: [
      'show, renew and replace the certificates of the nodes',
      async (io) => (await import('./certs.js')).certsCommand(io),
    ],
    evidence: [
      'report to auditors what happened in a year',
      async (io) => (await import('./evidence.js')).evidenceCommand(io),
    ],
    store: [
      'the environment store: lock, journal, key shares and keys that operators share',
      async (io) => (await import('./store.js')).storeCommand(io),
    ],
  },
  'For CI and build machines:': {
    review: [
      'review a plan: what changes and why, security, quorum',
      async () => (await import('./review.js')).reviewCommand(),
    ],
    permissions: [
      'print the permissions that a stack needs on AWS, Azure or Google Cloud',
      async (io) => (await import('./permissions.js')).permissionsCommand(io),
    ],
    image: [
      'build, list, verify, sign and prune machine images',
      async (io) => (await import('./image.js')).imageCommand(io),
    ],
    engine: [
      'list, add, fetch and verify engine binaries, check for new releases, and transfer engines to offline sites',
      async (io) => (await import('./engine.js')).engineCommand({ print: io.print, note: io.note }),
    ],
    provider: [
      'use the provider in Terraform and OpenTofu configurations (HCL)',
      async (io) => (await import('./provider.js')).providerCommand(io),
    ],
  },
};

const COMMANDS = Object.entries(GROUPS).flatMap(([group, commands]) =>
  Object.entries(commands).map(([name, [summary, load]]) => ({ group, name, summary, load })),
);

/** The program with the one command that the arguments name. When they name none, it only lists the commands. */
export async function programFor([first, second]: readonly string[], io: CommandIO = processIO): Promise<Command> {
  const named = COMMANDS.find(({ name }) => name === (first === 'help' ? second : first));
  if (named && first !== 'help') assertRunsOn(process.platform, named.name);
  if (named) return programOf([await loaded(named, io)]);
  if (['help', '--help'].includes(first ?? '') && second === '--all') return listing();
  // Commander also finds a command after options, as in `quorate -- status`.
  if (second !== undefined) return await wholeProgram(io);
  const text = [
    'Usage: quorate [--version] <command> [environment] [options]\n',
    `${packageJson.description}\n`,
    ...Object.entries(EVERYDAY).map(([name, summary]) => `  ${name.padEnd(10)}${summary}`),
    '\n`quorate help --all` lists all commands, `quorate help COMMAND` describes one.\n',
  ];
  return listing().configureHelp({ formatHelp: () => text.join('\n') });
}

function listing(): Command {
  return programOf(COMMANDS.map(({ name, summary, group }) => new Command(name).summary(summary).helpGroup(group)));
}

async function nodeCommand(io: CommandIO): Promise<Command> {
  const node = new Command('node');
  for (const [name, [summary, load]] of Object.entries(OF_NODES)) {
    node.addCommand(await loaded({ group: '', name, summary, load }, io));
  }
  return node;
}

function assertRunsOn(system: string, command: string): void {
  if (system !== 'win32' || command === 'review') return;
  throw new QuorateError('QRT-PLATFORM', 'only `quorate review` runs on Windows', 'Use WSL 2.');
}

/** The program with all commands. */
export async function wholeProgram(io: CommandIO = processIO): Promise<Command> {
  return programOf(await Promise.all(COMMANDS.map((one) => loaded(one, io))));
}

async function loaded({ group, summary, load }: (typeof COMMANDS)[number], io: CommandIO): Promise<Command> {
  const command = await load(io);
  // The stack under review may be a stranger's, and the review has a token of the code host.
  if (command.name() !== 'review') command.hook('preAction', (_, action) => useNetwork(action, io));
  return command
    .summary(summary)
    .description(command.description() || summary)
    .helpGroup(group);
}

async function useNetwork({ registeredArguments, processedArgs }: Command, { cwd }: CommandIO): Promise<void> {
  const name: unknown = processedArgs[registeredArguments.findIndex((one) => one.name() === 'environment')];
  if (typeof name === 'string') await (await import('./network.js')).useNetworkOf(cwd, name);
}

function programOf(commands: readonly Command[]): Command {
  const program = new Command('quorate')
    .description('Immutable, highly available Vault and OpenBao clusters, the Terraform way')
    .version(packageJson.version)
    .commandsGroup('Begin here:')
    .helpCommand(true);
  for (const command of commands) program.addCommand(command);
  adjust(program);
  return program;
}

/** Makes every command throw instead of exiting, and accept both names of a confirmation. */
function adjust(command: Command): void {
  command.exitOverride();
  const has = (flag: string) => command.options.some(({ long }) => long === flag);
  // In `init`, --yes also trusts unknown host keys, which a habit from Terraform must not do.
  if (has('--yes') && command.name() !== 'init')
    command.addOption(new Option('--auto-approve').implies({ yes: true }).hideHelp());
  else if (has('--auto-approve')) command.addOption(new Option('--yes').implies({ autoApprove: true }).hideHelp());
  for (const one of command.commands) adjust(one);
}
