import type { Command } from 'commander';
import { deletePause, readPause, writePause } from '../cluster/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { deployCommand } from '../schema/index.js';
import { currentHolder, who } from '../state/index.js';
import { deployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';

/** `quorate pause ENV`: stops all changes to the cluster until `quorate resume ENV`. */
export function pauseCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('pause')
    .description('stop a running deploy before its next change, and refuse new ones; the cluster continues serving')
    .action(async (name: string) => {
      const { environment } = await deployed(io.cwd, name);
      await writePause(environment.store, { by: who(), since: new Date().toISOString() });
      const holder = await currentHolder(environment.store);
      io.note(
        holder
          ? `${name} is paused: ${holder.operation} of ${holder.who} stops before its next change`
          : `${name} is paused: nothing was in progress`,
      );
      io.note(`continue with: quorate resume ${name}`);
    });
  return withExitCodes(command, { 0: 'paused', 1: 'failed' });
}

/** `quorate resume ENV`: ends a pause. */
export function resumeCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('resume').action(async (name: string) => {
    const { environment } = await deployed(io.cwd, name);
    const pause = await readPause(environment.store);
    await deletePause(environment.store);
    io.note(
      pause === null
        ? `${name} was not paused`
        : `${name} is no longer paused (${pause.by}, since ${pause.since}); continue with: ${deployCommand(name)}`,
    );
  });
  return withExitCodes(command, { 0: 'not paused', 1: 'failed' });
}
