import { setTimeout as delay } from 'node:timers/promises';
import type { Command } from 'commander';
import { environmentOf, lastRefusal, notDeployed } from '../environment/index.js';
import { type CommandIO, processIO, REDRAW } from '../lib/index.js';
import { readStatus } from '../operations/status/status.js';
import { paintFor, type StatusReport } from '../schema/index.js';
import { EXIT, environmentCommand, printError, withExitCodes } from './exit.js';
import { isUndetermined, renderRefusal, renderStatus } from './render/status-text.js';

const WATCH_MS = 1_000;

interface StatusOptions {
  readonly json: boolean;
  readonly watch: boolean;
}

/** `quorate status ENV`: exit 0 healthy, 1 not, 2 cannot tell. */
export function statusCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('status')
    .option('--json', 'print the report as JSON; with --watch one line per report', false)
    .option('--watch', 'print again every second, until Ctrl-C', false)
    .action(async (name: string, options: StatusOptions) => {
      process.exitCode = await show(io, name, options);
      while (options.watch) {
        await delay(WATCH_MS);
        process.exitCode = await show(io, name, options);
      }
    });
  return withExitCodes(command, { 0: 'healthy', 1: 'not healthy', 2: 'cannot tell' });
}

async function show(io: CommandIO, name: string, { json, watch }: StatusOptions): Promise<number> {
  try {
    const environment = environmentOf(io.cwd, name);
    const report = await readStatus(environment, watch ? undefined : io.note);
    if (!report) {
      const refusal = await lastRefusal(environment);
      if (refusal) io.note(renderRefusal(refusal));
      throw notDeployed(environment);
    }
    const redraw = watch && io.interactive ? REDRAW : '';
    if (json) io.print(JSON.stringify(report, null, watch ? 0 : 2));
    else io.print(redraw + renderStatus(report, paintFor(io.interactive, io.env), Date.now(), io.columns));
    return exitOf(report);
  } catch (error) {
    printError(error, io.note);
    return EXIT.cannotTell;
  }
}

/** Unknown is not the same as "not healthy". */
export function exitOf(report: StatusReport): number {
  if (report.healthy) return EXIT.done;
  return isUndetermined(report) ? EXIT.cannotTell : EXIT.failed;
}
