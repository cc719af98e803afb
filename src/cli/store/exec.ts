import { type Command, Option } from 'commander';
import { environmentPaths, findProjectDir, originalName, sharedStateOf, validName } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { serveState } from '../../state/index.js';
import { FAILED, NOT_RUN, run } from '../exec.js';
import { environmentCommand, printError, runCommand, withExitCodes } from '../exit.js';
import { configureWhileRunning } from './for-process.js';

interface Options {
  /** ID of a running cdktf. The command's only word is then the directory of its stack. */
  readonly forProcess?: number;
}

/** `quorate store exec ENV -- COMMAND`: serves the shared Terraform state for as long as a program runs. */
export function storeExecCommand(io: CommandIO): Command {
  const command = environmentCommand('exec', 'prod')
    .description(
      "run terraform or tofu on a state that `store move` has moved; cdktf and Quorate's own commands do not need that",
    )
    .summary('run Terraform on the shared state')
    .argument('<command...>', 'after --')
    .addOption(new Option('--for-process <pid>').argParser(Number).hideHelp())
    .action((name: string, words: string[], options: Options) =>
      runCommand(io, FAILED, () => exec(io, name, words, options)),
    );
  return withExitCodes(command, {
    0: 'or any other: the exit code of the command',
    [FAILED]: 'the state cannot be served, or its lock was lost',
    [NOT_RUN]: 'the command cannot be run',
  });
}

async function exec(
  io: CommandIO,
  given: string,
  [program = '', ...args]: readonly string[],
  { forProcess }: Options,
): Promise<number> {
  const projectDir = findProjectDir(io.cwd);
  const name = originalName(projectDir, validName(given));
  const state = sharedStateOf(name, environmentPaths(projectDir, name), io.note);
  if (!state) return await run(io, program, args, io.env);
  // On a terminal, `ssh` can ask for a passphrase only before the command has it.
  if (io.interactive) await state.read();
  const backend = await serveState(state);
  const code = forProcess
    ? await configureWhileRunning(forProcess, program, backend.variables, state.lockLost).then(() => 0)
    : await run(io, program, args, { ...io.env, ...backend.variables }, state.lockLost);
  const failure = await backend.close();
  if (state.lockLost.aborted) printError(state.lockLost.reason, io.note);
  if (failure !== undefined) printError(failure, io.note);
  return state.lockLost.aborted && code === 0 ? FAILED : code;
}
