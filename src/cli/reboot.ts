import { type Command, InvalidArgumentError } from 'commander';
import type { Environment } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { RETURN_MINUTES, rebootJob } from '../operations/reboot/reboot.js';
import type { RebootReport } from '../operations/reboot/rolling-reboot.js';
import { type DayTwoOptions, dayTwoOptions, runDayTwo } from './day-two.js';
import { environmentCommand, numberOf } from './exit.js';
import { renderWrites } from './render/writes.js';

interface Options extends DayTwoOptions {
  readonly run?: string;
  readonly ifNeeded: boolean;
  readonly timeout: number;
}

/** `quorate reboot ENV [NODE]` */
export function rebootCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('reboot', 'prod')
    .description('drain and reboot the servers one at a time, the leader last; repeat the command to resume it')
    .argument('[node]', 'only this node or server (default: all)')
    .option('--run <command>', 'first run this shell command as root on each drained server', shellCommand)
    .option('--if-needed', 'reboot only where an update waits for it', false)
    .option(
      '--timeout <minutes>',
      'how long a server may take to return',
      numberOf('minutes', 0.1, 1_440),
      RETURN_MINUTES,
    );
  return dayTwoOptions(command).action((name: string, node: string | undefined, options: Options) => {
    const { run = null, ifNeeded, timeout } = options;
    const request = { node: node ?? null, command: run, ifNeeded, timeoutMs: timeout * 60_000 };
    const prepare = (environment: Environment) => rebootJob(environment, request);
    return runDayTwo(io, name, options, { kind: 'reboot', prepare, render, alwaysReports: true });
  });
}

/** An unset variable in a script must not reboot servers without their updates. */
function shellCommand(text: string): string {
  if (text.trim() !== '') return text;
  throw new InvalidArgumentError("Expected a command, for example 'apt-get -y upgrade'.");
}

function render({ servers, writes }: RebootReport): string {
  const rebooted = servers.filter((one) => one.rebooted).map(({ server }) => server);
  const headline = rebooted.length === 0 ? 'no server needed a reboot' : `rebooted ${rebooted.join(', ')}`;
  return [headline, ...renderWrites(writes)].join('\n');
}
