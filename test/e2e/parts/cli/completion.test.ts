import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { recordCommand } from '../../../runner/commands.js';
import { deployedProject } from '../../../support/cli/project.js';
import { CHECKOUT } from '../../../support/package/project.js';

/** Each prints the completions of $LINE. Without a terminal, bash and zsh do not set their variables themselves. */
const SHELLS = {
  bash: 'source script; read -ra COMP_WORDS <<< "$LINE."; COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); COMP_WORDS[-1]=${COMP_WORDS[-1]%.}; _quorate quorate; echo "${COMPREPLY[@]}"',
  zsh: 'autoload compinit; compinit -uD; source ./script; compadd() { shift; echo $@ }; words=("${(@s: :)LINE}"); CURRENT=$#words; $_comps[quorate]',
  fish: 'source script; complete -C "$LINE"',
};

for (const [shell, program] of Object.entries(SHELLS)) {
  test.runIf(process.env['CI'] || existsSync(`/usr/bin/${shell}`))(
    `${shell} completes commands, options and environments`,
    async () => {
      const { dir } = await deployedProject();
      for (const stack of ['prod', '$(not a name)'])
        mkdirSync(join(dir, 'cdktf.out/stacks', stack), { recursive: true });
      symlinkSync(join(CHECKOUT, 'bin/quorate.mjs'), join(dir, 'quorate'));
      const run = execa({ cwd: dir, env: { PATH: `${dir}:${process.env['PATH']}` } });
      const { stdout, exitCode } = await run`quorate completion ${shell}`;
      recordCommand([join(CHECKOUT, 'bin/quorate.mjs'), 'completion', shell], exitCode);
      writeFileSync(join(dir, 'script'), stdout);
      const complete = async (line: string) =>
        (await run(shell, ['-c', program], { env: { LINE: `quorate ${line}` } })).stdout.split(/\s+/);
      expect(await complete('de')).toEqual(['deploy', 'destroy']);
      expect(await complete('node remove --json ')).toEqual(['prod', 'test']);
      expect(await complete('reboot prod --if')).toEqual(['--if-needed']);
    },
  );
}
