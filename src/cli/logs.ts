import { type Command, InvalidArgumentError } from 'commander';
import { environmentOf } from '../environment/index.js';
import { type CommandIO, interruptible, processIO } from '../lib/index.js';
import { lineText } from '../operations/logs/lines.js';
import { followLogs, type ShowLogsRequest, showLogs } from '../operations/logs/logs.js';
import { MOST_LOG_LINES } from '../schema/index.js';
import { EXIT, environmentCommand, runCommand, withExitCodes } from './exit.js';

interface LogsOptions {
  readonly follow: boolean;
  readonly lines: number;
  readonly platform: boolean;
  readonly json: boolean;
}

/** `quorate logs ENV [NODE]`: the logs of agents and engines. */
export function logsCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('logs')
    .argument('[node]', 'a node id or a slot; without it, all nodes')
    .option('-f, --follow', 'print new lines until Ctrl-C', false)
    .option('-n, --lines <count>', `lines from the end of each log, at most ${MOST_LOG_LINES}`, lineCount, 50)
    .option('--platform', 'read what the platform has, such as the console, without asking the agent', false)
    .option('--json', 'print one JSON object per line: node, source, time, text', false)
    .action((name: string, node: string | undefined, { follow, json, lines, platform }: LogsOptions) =>
      runCommand(io, EXIT.failed, async () => {
        const environment = environmentOf(io.cwd, name);
        const request: ShowLogsRequest = {
          node,
          lines,
          platform,
          onLine: (line) => io.print(json ? JSON.stringify(line) : lineText(line)),
          onNotice: io.note,
        };
        if (!follow) return (await showLogs(environment, request)) ? EXIT.done : EXIT.failed;
        await interruptible((signal) => followLogs(environment, { ...request, signal }));
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'logs of every node were shown', 1: 'some node has no readable logs' });
}

function lineCount(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= MOST_LOG_LINES) return Number(text);
  throw new InvalidArgumentError(`Expected a whole number from 0 to ${MOST_LOG_LINES}.`);
}
