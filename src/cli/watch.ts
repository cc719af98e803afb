import type { Command } from 'commander';
import { environmentOf, lastRefusal } from '../environment/index.js';
import { drawsLists, interruptible, processShell, type Shell } from '../lib/index.js';
import { EXIT, ending, environmentCommand, withExitCodes } from './exit.js';
import { renderRefusal } from './render/status-text.js';
import { type Ending, watchOperations } from './watch/follow.js';
import { LinesView } from './watch/lines.js';
import type { OperationView } from './watch/view.js';

/** `quorate watch ENV`: shows the newest operation, live while it runs. */
export function watchCommand(shell: Shell = processShell): Command {
  const command = environmentCommand('watch')
    .description('show the latest operation step by step; one that is running is followed to its end')
    .option('--follow', 'also follow the operations after it, until Ctrl-C', false)
    .action((name: string, { follow }: { follow: boolean }) =>
      ending(shell, EXIT.cannotTell, async () => {
        const environment = environmentOf(shell.cwd, name);
        const { store } = environment;
        const view = await viewFor(shell);
        let last: Ending | undefined;
        const wasStopped = await interruptible(async (signal) => {
          for await (const event of watchOperations(store, { keepGoing: follow, signal })) {
            if (event.type === 'entry') view.entry(event.entry);
            else {
              view.ended(event.operation, event.ending);
              last = event.ending;
            }
          }
          return signal.aborted;
        }).finally(() => view.close());
        if (last === undefined && !wasStopped)
          shell.note(`${name}: no operation was recorded yet; --follow waits for one`);
        // The journal lacks refusals from before an operation began, and the fix for an operation that failed.
        const refusal = wasStopped ? null : await lastRefusal(environment);
        if (refusal) shell.note(renderRefusal(refusal));
        return exitOf(last);
      }),
    );
  return withExitCodes(command, {
    0: 'it succeeded',
    1: 'it failed or was interrupted',
    2: 'there is no operation, or its result is unknown',
  });
}

function exitOf(last: Ending | undefined): number {
  if (last === undefined) return EXIT.cannotTell;
  return last === 'done' ? EXIT.done : EXIT.failed;
}

async function viewFor(shell: Shell): Promise<OperationView> {
  if (!drawsLists(shell)) return new LinesView(shell.print);
  const { ListView } = await import('./watch/list.js');
  return new ListView(shell.print);
}
