import { appendFileSync } from 'node:fs';

/** The file in which a whole run of the end-to-end tier lists the arguments of each `quorate` that succeeded. */
export const SUCCEEDED = process.env['QUORATE_TEST_COMMANDS'];

/** Records a program with its arguments, if it is `quorate`, did more than show a plan or help, and exited with 0. */
export function recordCommand(command: readonly string[], exitCode: number | undefined): void {
  const program = command.findIndex((word) => /bin\/quorate(\.mjs)?$/.test(word));
  const args = command.slice(program + 1);
  if (!SUCCEEDED || program === -1 || exitCode !== 0 || args.includes('--plan') || args.includes('--help')) return;
  appendFileSync(SUCCEEDED, `${JSON.stringify(args)}\n`);
}
