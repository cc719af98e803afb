import { type Command, CommanderError } from 'commander';
import { onTestFinished } from 'vitest';
import { EXIT, printError } from '../../../src/cli/exit.js';
import type { CommandIO } from '../../../src/lib/terminal.js';

/** Output and exit code of a command. */
export interface Called {
  readonly exitCode: number | string | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

/** Calls a command in this directory, without a terminal. By default it asks no vendor for its releases. */
export async function call(
  make: (io: CommandIO) => Command | Promise<Command>,
  cwd: string,
  args: readonly string[],
  env: CommandIO['env'] = { QUORATE_ENGINE_NEWS: 'off' },
): Promise<Called> {
  const printed: string[] = [];
  const noted: string[] = [];
  const io: CommandIO = {
    cwd,
    env,
    interactive: false,
    print: (text) => void printed.push(`${text}\n`),
    note: (text) => void noted.push(`${text}\n`),
  };
  const before = process.exitCode;
  onTestFinished(() => {
    process.exitCode = before;
  });
  const exitCode = await exitCodeOf((await make(io)).exitOverride(), args, io.note);
  return { exitCode, stdout: printed.join(''), stderr: noted.join('') };
}

/** Runs a command, and treats its error as `quorate` does. Wrong usage is thrown. */
export async function exitCodeOf(command: Command, args: readonly string[], note: CommandIO['note']) {
  process.exitCode = undefined;
  try {
    await command.parseAsync([...args], { from: 'user' });
    return process.exitCode ?? EXIT.done;
  } catch (error) {
    if (error instanceof CommanderError) throw error;
    printError(error, note);
    return EXIT.failed;
  }
}
