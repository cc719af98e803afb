import { Command, InvalidArgumentError } from 'commander';
import { type CommandIO, processIO } from '../lib/index.js';
import { QuorateError, reasonOf, withDiskFix } from '../schema/index.js';

/** Exit codes of `quorate`; some commands give 0, 1 and 2 meanings of their own, which their help states. */
export const EXIT = { done: 0, failed: 1, cannotTell: 2, usage: 64 } as const;

/** Prints an error, on standard error by default. */
export function printError(thrown: unknown, note: CommandIO['note'] = processIO.note): void {
  const error = withDiskFix(thrown, 'a local');
  note(error instanceof QuorateError ? error.toString() : reasonOf(error));
}

/**
 * Runs the work of a command with exit codes of its own, and sets the one that it returns. If it throws, prints the
 * error and sets `onError`. Other commands only throw: `main.ts` prints the error and exits with 1.
 */
export async function runCommand(
  { note }: Pick<CommandIO, 'note'>,
  onError: number,
  work: () => Promise<number>,
): Promise<void> {
  try {
    process.exitCode = await work();
  } catch (error) {
    printError(error, note);
    process.exitCode = onError;
  }
}

/** Adds the meaning of the exit codes to a command's help. */
export function withExitCodes(command: Command, meanings: Readonly<Record<number, string>>): Command {
  const all = { ...meanings, [EXIT.usage]: 'wrong usage' };
  const texts = Object.entries(all).map(([code, meaning]) => `${code} ${meaning}`);
  return command.addHelpText('after', `\nExit codes: ${texts.join('; ')}.`);
}

/** A command whose first argument is an environment. */
export function environmentCommand(name: string, example = 'lab'): Command {
  return new Command(name).argument('<environment>', `environment, for example ${example}`);
}

/** A parser for an option whose value is a number of this unit. */
export function numberOf(unit: string, least: number, most: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (text.trim() !== '' && value >= least && value <= most) return value;
    throw new InvalidArgumentError(`Expected ${unit} from ${least} to ${most}.`);
  };
}
