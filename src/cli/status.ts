import { setTimeout as delay } from 'node:timers/promises';
import type { Command } from 'commander';
import { environmentOf, lastRefusal, notDeployed } from '../environment/index.js';
import { processShell, REDRAW, type Shell } from '../lib/index.js';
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
export function statusCommand(shell: Shell = processShell): Command {
  const command = environmentCommand('status')
    .option('--json', 'print the report as JSON; with --watch one line per report', false)
    .option('--watch', 'print again every second, until Ctrl-C', false)
    .action(async (name: string, options: StatusOptions) => {
      process.exitCode = await show(shell, name, options);
      while (options.watch) {
        await delay(WATCH_MS);
        process.exitCode = await show(shell, name, options);
      }
    });
  return withExitCodes(command, { 0: 'healthy', 1: 'not healthy', 2: 'cannot tell' });
}

async function show(shell: Shell, name: string, { json, watch }: StatusOptions): Promise<number> {
  try {
    const environment = environmentOf(shell.cwd, name);
    const report = await readStatus(environment, watch ? undefined : shell.note);
    if (!report) {
      const refusal = await lastRefusal(environment);
      if (refusal) shell.note(renderRefusal(refusal));
      throw notDeployed(environment);
    }
    const redraw = watch && shell.interactive ? REDRAW : '';
    if (json) shell.print(JSON.stringify(report, null, watch ? 0 : 2));
    else shell.print(redraw + renderStatus(report, paintFor(shell.interactive, shell.env), Date.now(), shell.columns));
    return exitOf(report);
  } catch (error) {
    printError(error, shell.note);
    return EXIT.cannotTell;
  }
}

/** Unknown is not the same as "not healthy". */
export function exitOf(report: StatusReport): number {
  if (report.healthy) return EXIT.done;
  return isUndetermined(report) ? EXIT.cannotTell : EXIT.failed;
}
