import { writeSync } from 'node:fs';
import { locationName, ownLocation } from '../lib/index.js';
import { QuorateError, reasonOf } from '../schema/index.js';

/**
 * While a project's program is run for synthesis, prints an uncaught error as its message and the project's line that
 * led to it. It leaves a program alone that handles such errors itself, or runs with `--trace-uncaught`.
 *
 * @internal
 */
export function printErrorsPlainly(): void {
  const options = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ');
  if (process.env['CDKTF_OUTDIR'] === undefined || options.includes('--trace-uncaught')) return;
  // Constructs nest deeper than the ten frames that V8 keeps.
  Error.stackTraceLimit = Math.max(Error.stackTraceLimit, 50);
  process.on('uncaughtExceptionMonitor', (error: unknown) => {
    if (process.listenerCount('uncaughtException') > 0) return;
    const location = error instanceof Error ? ownLocation(error.stack ?? '') : null;
    const text = error instanceof QuorateError ? error.toString() : `Error: ${reasonOf(error)}`;
    writeSync(2, `${text}\n${location === null ? '' : `  in ${locationName(location, process.cwd())}\n`}`);
    process.exit(1);
  });
}
