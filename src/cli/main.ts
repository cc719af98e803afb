import { CommanderError } from 'commander';
import { EXIT, printError } from './exit.js';
import { programFor } from './program.js';

const args = process.argv.slice(2);
/** Commands that only show something, some of them until Ctrl-C. */
const SHOWING = new Set(['status', 'watch', 'logs']);
/** Time for connections to close after a command's work. One to a silent host must not keep the command running. */
const LINGER_MS = 5_000;
// A reader such as `head` may leave early. The others finish their work all the same.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  if (SHOWING.has(args[0] ?? '')) process.exit();
});
// As in a module with top-level await: a command that is left waiting for nothing must not end with 0.
const unsettled = () => {
  process.exitCode ??= EXIT.failed;
};
process.once('beforeExit', unsettled);
// This is bundled as a script, so that the launcher beside it can keep its compiled code.
void run().then(() => {
  process.off('beforeExit', unsettled);
  setTimeout(exitWhenWritten, LINGER_MS).unref();
});

/** A pager may not have read everything yet. */
function exitWhenWritten(): void {
  process.stdout.write('', () => process.stderr.write('', () => process.exit()));
}

async function run(): Promise<void> {
  try {
    await (await programFor(args)).parseAsync(args, { from: 'user' });
  } catch (error) {
    // Commander has printed the error. It also throws after printing help or the version, with exit code 0.
    if (error instanceof CommanderError) process.exitCode = error.exitCode === 0 ? EXIT.done : EXIT.usage;
    else {
      printError(error);
      process.exitCode = EXIT.failed;
    }
  }
}
