import { setTimeout as delay } from 'node:timers/promises';
import { type Command, InvalidArgumentError } from 'commander';
import { type Environment, environmentOf, findProjectDir } from '../environment/index.js';
import { type CommandIO, interruptible, processIO } from '../lib/index.js';
import { heal } from '../operations/heal/heal.js';
import type { HealingRules } from '../operations/heal/losses.js';
import { serviceOf, writeService } from '../operations/heal/service.js';
import { reasonOf } from '../schema/index.js';
import { EXIT, environmentCommand, runCommand, withExitCodes } from './exit.js';

const POLL_MS = 30_000;
const MINUTE_MS = 60_000;
/** As a plan that the review blocks. */
const REFUSED = 4;

interface Options {
  readonly patience: number;
  readonly most: number;
  readonly window?: HealingRules['window'];
  readonly watch: boolean;
  readonly install: boolean;
}

const HELP = `
Applies the configuration of the last deploy again, but only if the plan does nothing except replace machines that their
platform reports as stopped or gone. While all machines run, it repairs members whose engines have stopped, do not
replicate, or cannot use their data. Anything else (drift, an unfinished rollout, a pause, a lost quorum) is only
reported. It needs no checkout of the project: a \`cdktf.json\` that specifies the environment's store is enough.

Run it as a systemd service, which --install writes, or every few minutes as a scheduled job.`;

/** `quorate heal ENV`: replaces lost machines without a person. */
export function healCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('heal', 'prod')
    .description('replace machines of the last deploy that are lost, repair members, and change nothing else')
    .option('--patience <minutes>', 'how long a machine has to be lost before it is replaced', minutes, 5)
    .option('--most <number>', 'maximum number of machines to replace within an hour', count, 3)
    .option(
      '--window <from-to>',
      'replace only in this window (UTC, 22:00-05:00), as long as the cluster can survive another loss',
      windowOf,
    )
    .option('--watch', 'check every 30 seconds until Ctrl-C', false)
    .option('--install', 'write a systemd service that does this with --watch, and say how to start it', false)
    .addHelpText('after', HELP)
    .action((name: string, options: Options) =>
      runCommand(io, EXIT.failed, async () => {
        const environment = environmentOf(io.cwd, name);
        if (options.install) return install(io, environment, options);
        const { patience, most, window = null, watch } = options;
        const rules = { patienceMs: patience * MINUTE_MS, mostPerHour: most, window };
        if (!watch) return { ...EXIT, refused: REFUSED }[await heal(io, environment, rules)];
        await interruptible(async (signal) => {
          let reported = '';
          const note = (text: string) => {
            if (text !== reported) io.note(text);
            reported = text;
          };
          while (!signal.aborted) {
            // Whatever goes wrong now may be right at the next poll.
            await heal({ ...io, note }, environment, rules).catch((error: unknown) => note(reasonOf(error)));
            await delay(POLL_MS, undefined, { signal }).catch(() => undefined);
          }
        });
        return EXIT.done;
      }),
    );
  return withExitCodes(command, {
    0: 'healthy, repaired, or still waiting for a machine to come back',
    1: 'failed',
    [REFUSED]: 'an operator has to decide',
  });
}

/** Writes the service; to start it is left to a person, who sees the file first. */
function install({ cwd, env, note }: CommandIO, { name }: Environment, { patience, most, window }: Options): number {
  const service = serviceOf({
    environment: name,
    dir: findProjectDir(cwd),
    command: [
      process.execPath,
      process.argv[1] ?? '',
      ...['heal', name, '--watch', '--patience', `${patience}`, '--most', `${most}`],
      ...(window ? ['--window', `${timeOf(window.from)}-${timeOf(window.to)}`] : []),
    ],
    env,
    isRoot: process.getuid?.() === 0,
  });
  const before = writeService(service);
  if (before !== null) note(`the previous file is now ${before}`);
  note(
    [`${service.file} was written. It inherits only PATH from your shell. Start it:`, ...service.start].join('\n  '),
  );
  return EXIT.done;
}

function minutes(text: string): number {
  const value = Number(text);
  if (text.trim() !== '' && value >= 0 && value <= 1_440) return value;
  throw new InvalidArgumentError('Expected minutes from 0 to 1440.');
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
