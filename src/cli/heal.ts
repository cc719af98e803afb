import { resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { type Environment, environmentOf, findProjectDir, notDeployed } from '../environment/index.js';
import { type CommandIO, interruptible, processIO } from '../lib/index.js';
import { heal } from '../operations/heal/heal.js';
import type { HealingRules } from '../operations/heal/losses.js';
import { assertReadableBy, serviceOf, writeService } from '../operations/heal/service.js';
import { hostingOf } from '../operations/reboot/reboot.js';
import { defaultFormat, postTest, readUrl, WEBHOOK_FORMATS, type Webhook } from '../operations/routine/notify.js';
import { Routine } from '../operations/routine/routine.js';
import { notifyFix, type Recipients, testRecipients } from '../operations/routine/test-recipients.js';
import { urlFiles } from '../operations/set-up/service.js';
import { readStatus } from '../operations/status/status.js';
import { QuorateError } from '../schema/index.js';
import { withoutStackNetwork } from '../terraform/stack-network.js';
import { EXIT, environmentCommand, numberOf, runCommand, withExitCodes } from './exit.js';

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
/** As a plan that the review blocks. */
const REFUSED = 4;

interface Options {
  readonly patience: number;
  readonly most: number;
  readonly window?: HealingRules['window'];
  readonly watch: boolean;
  readonly install: boolean;
  readonly check: boolean;
  readonly unseal: boolean;
  readonly fromCopy: boolean;
  readonly routine: boolean;
  readonly interval: number;
  readonly reboot: boolean;
  readonly drillEvery: number;
  readonly webhookFile?: string;
  readonly webhookFormat?: Webhook['format'];
  readonly heartbeatFile?: string;
  readonly webhookId?: string;
  readonly heartbeatId?: string;
  readonly topic?: string;
  readonly drillNow: boolean;
  readonly testRecipients?: string;
}

const HELP = `
Replaces machines that their platform reports as stopped or gone, as the last deploy made them, and repairs members.
Anything else (drift, an unfinished rollout, a pause, a lost quorum) is only reported. With --watch or --routine it also
renews certificates and restores the newest backup in the sandbox. It never changes the engine's version.`;

/** `quorate heal ENV`: replaces lost machines without a person. */
export function healCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('heal', 'prod')
    .description('repair the cluster; as a service, also do its routine work and report what needs a person')
    .option(
      '--patience <minutes>',
      'how long a loss lasts before it is repaired, and a problem other than an outage before it is reported',
      numberOf('minutes', 0, 1_440),
      5,
    )
    .option('--most <number>', 'maximum number of machines to replace within an hour', count, 3)
    .option('--window <from-to>', 'time for reboots, and for replacements that can wait (UTC, 22:00-05:00)', windowOf)
    .option('--unseal', 'give a peer seal its key after all servers have lost power', false)
    .option('--watch', 'repeat --routine until Ctrl-C', false)
    .option('--interval <seconds>', 'time between two checks', numberOf('seconds', 1, 3_600), 30)
    .option('--routine', 'also do the routine work that is due, for a scheduled job', false)
    .addOption(ofRoutine('--reboot', 'within --window, reboot a server that needs it').default(false))
    .addOption(
      ofRoutine('--drill-every <days>', 'time between restore drills; 0 for none')
        .argParser(numberOf('days', 0, 366))
        .default(7),
    )
    .addOption(ofRoutine('--from-copy', 'in a drill, restore the copy outside the cluster').default(false))
    .addOption(ofRoutine('--webhook-file <file>', 'file with a URL to post to when a problem begins or ends'))
    .addOption(
      new Option(
        '--webhook-format <format>',
        "slack also fits Mattermost; by default json, or slack for Slack's URLs",
      ).choices(WEBHOOK_FORMATS),
    )
    .addOption(
      ofRoutine('--heartbeat-file <file>', 'file with a URL to request after every check that saw the cluster'),
    )
    // For the unit that a deploy writes in a cloud.
    .addOption(ofRoutine('--webhook-id <id>', 'name of that URL in the store').hideHelp())
    .addOption(ofRoutine('--heartbeat-id <id>', 'name of that URL in the store').hideHelp())
    .addOption(ofRoutine('--topic <arn>', "the cloud's topic for problems; also publishes a metric").hideHelp())
    .addOption(ofRoutine('--drill-now', 'a drill that is due may directly follow the start').default(false).hideHelp())
    .addOption(ofRoutine('--test-recipients <id>', 'test them, unless the store has a pass with this id').hideHelp())
    .option('--install', 'write a systemd service that does this with --watch, and say how to start it', false)
    .addOption(
      new Option('--check', 'only test the access to every node, the webhook and the heartbeat')
        .default(false)
        .conflicts(['install', 'watch']),
    )
    .addHelpText('after', HELP)
    .action((name: string, options: Options, self: Command) => {
      if (options.reboot && !options.window)
        self.error('error: --reboot needs --window, for example --window 02:00-05:00');
      return runCommand(io, EXIT.failed, () => run(io, environmentOf(io.cwd, name), options));
    });
  return withExitCodes(command, {
    0: 'healthy, repaired, or still waiting for a machine to come back',
    1: 'failed',
    [REFUSED]: 'an operator has to decide',
  });
}

function ofRoutine(flags: string, description: string): Option {
  return new Option(flags, description).implies({ routine: true });
}

async function run(io: CommandIO, environment: Environment, options: Options): Promise<number> {
  const { patience, most, window = null, reboot, unseal, fromCopy, drillEvery, webhookFile, heartbeatFile } = options;
  const urlIn = (option: string, file?: string) =>
    file === undefined ? undefined : readUrl(option, resolve(io.cwd, file));
  const { webhookId = null, heartbeatId = null, topic, drillNow } = options;
  const stored = await urlFiles(environment, { webhook_id: webhookId, heartbeat_id: heartbeatId });
  const url = stored['urls/webhook'] ?? (await urlIn('--webhook-file', webhookFile));
  const webhook = url === undefined ? undefined : { url, format: options.webhookFormat ?? defaultFormat(url) };
  const heartbeat = stored['urls/heartbeat'] ?? (await urlIn('--heartbeat-file', heartbeatFile));
  const alerts = topic === undefined ? undefined : await (await environment.setUp()).alerts?.(environment.name, topic);
  const recipients = { webhook, heartbeat, alerts };
  // A running service has to outlast a store that is down.
  if (reboot && !options.watch) await hostingOf(environment);
  if (options.install) return await install(io, environment, options, webhook);
  if (options.check) return await check(io, environment, recipients);
  const rules = {
    unseal,
    fromCopy,
    drillNow,
    patienceMs: patience * MINUTE_MS,
    mostPerHour: most,
    window,
    reboot,
    drillMs: drillEvery * DAY_MS,
  };
  const codes = { ...EXIT, waiting: EXIT.done, suspended: EXIT.done, refused: REFUSED };
  if (!options.watch && !options.routine) return codes[await heal(io, environment, rules)];
  const routine = new Routine(io, environment, rules, recipients, options.testRecipients);
  return await interruptible(async (signal) => {
    if (!options.watch) return codes[await routine.runOnce(signal)];
    await routine.watch(options.interval * 1_000, signal);
    return EXIT.done;
  });
}

/** @throws QuorateError `QRT-UNREACHABLE`, `QRT-NOTIFY` */
async function check({ note }: CommandIO, environment: Environment, recipients: Recipients): Promise<number> {
  const status = await readStatus(environment);
  if (!status) throw notDeployed(environment);
  const silent = status.nodes.filter(({ state }) => state === 'unknown').map(({ id }) => id);
  if (silent.length > 0) {
    const causes = status.problems.map(({ message }) => message).join('\n');
    throw new QuorateError('QRT-UNREACHABLE', `there is no answer from ${silent.join(', ')}`, causes);
  }
  note(`${environment.name}: the state of all ${status.nodes.length} nodes is known`);
  await testRecipients(environment.name, recipients, note);
  return EXIT.done;
}

/** Writes the service; to start it is left to a person, who sees the file first. */
async function install(
  { cwd, env, note }: CommandIO,
  { name }: Environment,
  options: Options,
  webhook: Webhook | undefined,
): Promise<number> {
  const { patience, most, window, webhookFile, webhookFormat, heartbeatFile } = options;
  const [dir, script] = [findProjectDir(cwd), process.argv[1] ?? ''];
  // The service adds the stack's CAs itself, whenever it starts.
  const own = withoutStackNetwork(env)['NODE_EXTRA_CA_CERTS'];
  const authorities = own ? resolve(cwd, own) : undefined;
  const service = serviceOf({
    environment: name,
    dir,
    command: [
      process.execPath,
      script,
      ...['heal', name, '--watch', '--patience', `${patience}`, '--most', `${most}`],
      ...(window ? ['--window', `${timeOf(window.from)}-${timeOf(window.to)}`] : []),
      ...['--interval', `${options.interval}`, '--drill-every', `${options.drillEvery}`],
      ...(options.reboot ? ['--reboot'] : []),
      ...(options.unseal ? ['--unseal'] : []),
      ...(options.fromCopy ? ['--from-copy'] : []),
      ...(webhookFile ? ['--webhook-file', resolve(cwd, webhookFile)] : []),
      ...(webhookFormat ? ['--webhook-format', webhookFormat] : []),
      ...(heartbeatFile ? ['--heartbeat-file', resolve(cwd, heartbeatFile)] : []),
    ],
    env: { ...env, NODE_EXTRA_CA_CERTS: authorities },
    isRoot: process.getuid?.() === 0,
  });
  const files = [webhookFile, heartbeatFile, authorities].flatMap((file) => (file ? resolve(cwd, file) : []));
  if (service.user !== undefined) {
    assertReadableBy(service.user, [process.execPath, script, dir, ...files]);
    note(`The service runs as ${service.user}, with that user's SSH configuration.`);
  }
  if (webhook) {
    const failure = await postTest(webhook, name);
    note(
      failure === null
        ? 'The webhook accepted a test message.'
        : `warning: the webhook did not accept a test message (${failure}). ${notifyFix(failure)}`,
    );
  }
  if (service.omitsProxy)
    note(
      'warning: HTTPS_PROXY has a login, and was left out. Give it to the service with EnvironmentFile= in a drop-in.',
    );
  const before = writeService(service);
  if (before !== null) note(`the previous file is now ${before}`);
  note(
    [
      `${service.file} was written. It inherits only PATH, HTTPS_PROXY, NO_PROXY and NODE_EXTRA_CA_CERTS from your shell. Start it:`,
      ...service.start,
    ].join('\n  '),
  );
  return EXIT.done;
}

function count(text: string): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= 1) return value;
  throw new InvalidArgumentError('Expected a whole number from 1.');
}

function timeOf(minute: number): string {
  return [Math.floor(minute / 60), minute % 60].map((part) => `${part}`.padStart(2, '0')).join(':');
}

function windowOf(text: string): NonNullable<HealingRules['window']> {
  const [, from, to] = /^([0-2]\d:[0-5]\d)-([0-2]\d:[0-5]\d)$/.exec(text) ?? [];
  const minuteOf = (time = '') => Number(time.slice(0, 2)) * 60 + Number(time.slice(3));
  if (from !== undefined && minuteOf(from) < 1_440 && minuteOf(to) < 1_440)
    return { from: minuteOf(from), to: minuteOf(to) };
  throw new InvalidArgumentError('Expected two times of the day in UTC, for example 22:00-05:00.');
}
