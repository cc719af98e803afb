import { createInterface } from 'node:readline/promises';
import type { CommandIO } from '../lib/index.js';
import { QuorateError } from '../schema/index.js';

/**
 * Asks the user to confirm by typing the environment's name.
 *
 * @throws QuorateError `QRT-CONFIRM` when the user types something else, or when there is no terminal.
 */
export async function confirm(
  { interactive }: Pick<CommandIO, 'interactive'>,
  name: string,
  what: string,
): Promise<void> {
  if (!interactive) {
    throw new QuorateError('QRT-CONFIRM', `${what} was not confirmed: there is no terminal to ask on`, 'Add --yes.');
  }
  if ((await ask(`Type ${name} to continue: `)) === name) return;
  throw new QuorateError('QRT-CONFIRM', `${what} was not confirmed`, 'Nothing was changed.');
}

/** Asks a question on the terminal; null after Ctrl-C or at the end of the input. */
export async function ask(question: string): Promise<string | null> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const closed = new AbortController();
  terminal.once('close', () => closed.abort());
  try {
    return (await terminal.question(question, { signal: closed.signal })).trim();
  } catch {
    return null;
  } finally {
    terminal.close();
  }
}

/** Asks a question that has to be answered. @throws QuorateError `QRT-CONFIRM` */
export async function answerTo(question: string): Promise<string> {
  const answer = await ask(question);
  if (answer !== null) return answer;
  throw new QuorateError('QRT-CONFIRM', 'the question was not answered', 'Nothing was written.');
}
