import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Argument, Command } from 'commander';
import { environmentsIn, findProjectDir, locationsOf } from '../environment/index.js';
import type { CommandIO } from '../lib/index.js';
import { environmentName } from '../schema/index.js';
import { stackDir } from '../terraform/synthesis.js';
import { withExitCodes } from './exit.js';

/** Each passes the words up to the cursor to the command that was typed, and offers files if that prints nothing. */
const SCRIPTS = {
  bash: `_quorate() {
  COMPREPLY=($("$1" completion bash -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _quorate quorate`,
  zsh: `_quorate() {
  local found=($("$words[1]" completion zsh -- "\${(@)words[2,CURRENT]}" 2>/dev/null))
  if (( $#found )); then compadd -- $found; else _files; fi
}
compdef _quorate quorate`,
  fish: `function __quorate
  set -l words (commandline -opc)
  set -l last (commandline -ct)
  $words[1] completion fish -- $words[2..] "$last" 2>/dev/null | string match -e ''; or __fish_complete_path "$last"
end
complete -f -a '(__quorate)' -c quorate`,
};

/** `quorate completion SHELL`. @param programFor loads the command of this name, or lists all */
export function completionCommand(io: CommandIO, programFor: (name: string) => Promise<Command>): Command {
  const command = new Command('completion')
    .addArgument(new Argument('<shell>').choices(Object.keys(SCRIPTS)))
    .argument('[words...]', 'for the script: print what the last of these words may become')
    .action(async (shell: keyof typeof SCRIPTS, words: string[]) => {
      const [before, last] = [words.slice(0, -1), words.at(-1)];
      if (last === undefined) return io.print(SCRIPTS[shell]);
      const typed = before[0] === 'help' ? before.slice(1) : before;
      const found = candidates(await programFor(typed[0] ?? ''), typed, last, io.cwd);
      for (const one of found.filter((word) => word.startsWith(last))) io.print(one);
    });
  return withExitCodes(command, { 0: 'printed' });
}

function candidates(command: Command, words: readonly string[], last: string, cwd: string): readonly string[] {
  const below = command.commands.find((one) => one.name() === words[0]);
  if (below) return candidates(below, words.slice(1), last, cwd);
  if (words.includes('--')) return [];
  const options = command.createHelp().visibleOptions(command);
  const takingValue = (word?: string) => options.find(({ long, required }) => long === word && required);
  const option = takingValue(words.at(-1));
  if (option) return option.argChoices ?? (/<(environment|stack)>/.test(option.flags) ? environments(cwd) : []);
  if (last.startsWith('-')) return options.flatMap(({ long }) => long ?? []);
  const operands = words.filter((word, at) => !word.startsWith('-') && !takingValue(words[at - 1]));
  const argument = command.registeredArguments[operands.length];
  return [
    ...(operands.length === 0 ? command.commands.map((one) => one.name()) : []),
    ...(argument?.argChoices ?? (/^(environment|stack)$/.test(argument?.name() ?? '') ? environments(cwd) : [])),
  ];
}

/** Those that are deployed, shared or synthesized. A key press must not run the project's program. */
function environments(cwd: string): readonly string[] {
  const root = findProjectDir(cwd);
  const stacks = existsSync(join(root, 'cdktf.json')) ? join(stackDir(root, 'any'), '..') : '';
  const names = [
    ...environmentsIn(join(root, '.quorate')),
    ...Object.keys(locationsOf(root).stores),
    ...(existsSync(stacks) ? readdirSync(stacks) : []),
  ];
  return [...new Set(names)].filter((name) => environmentName.safeParse(name).success).sort();
}
