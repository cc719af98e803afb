import { Command } from 'commander';
import { deletePause, readPause, writePause } from '../cluster/index.js';
import { processShell, type Shell } from '../lib/index.js';
import { deployCommand } from '../schema/index.js';
import { currentHolder, who } from '../state/index.js';
import { deployed } from './day-two.js';
import { EXIT, ending, withExitCodes } from './exit.js';

/** `quorate pause ENV`: stops all changes to the cluster until `quorate resume ENV`. */
export function pauseCommand(shell: Shell = processShell): Command {
  const command = new Command('pause')
    .description('stop a running deploy before its next change, and refuse new ones; the cluster continues serving')
    .argument('<environment>', 'environment, for example lab')
    .action((name: string) =>
      ending(shell, EXIT.failed, async () => {
        const { environment } = await deployed(shell.cwd, name);
        await writePause(environment.store, { by: who(), since: new Date().toISOString() });
        const holder = await currentHolder(environment.store);
        shell.note(
          holder
            ? `${name} is paused: ${holder.operation} of ${holder.who} stops before its next change`
            : `${name} is paused: nothing was in progress`,
        );
        shell.note(`continue with: quorate resume ${name}`);
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'paused', 1: 'failed' });
}

/** `quorate resume ENV`: ends a pause. */
export function resumeCommand(shell: Shell = processShell): Command {
  const command = new Command('resume')
    .argument('<environment>', 'environment, for example lab')
    .action((name: string) =>
      ending(shell, EXIT.failed, async () => {
        const { environment } = await deployed(shell.cwd, name);
        const pause = await readPause(environment.store);
        await deletePause(environment.store);
        shell.note(
          pause === null
            ? `${name} was not paused`
            : `${name} is no longer paused (${pause.by}, since ${pause.since}); continue with: ${deployCommand(name)}`,
        );
        return EXIT.done;
      }),
    );
  return withExitCodes(command, { 0: 'not paused', 1: 'failed' });
}
