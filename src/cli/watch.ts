import type { Command } from 'commander';
import { environmentOf, lastRefusal } from '../environment/index.js';
import { type CommandIO, drawsLists, interruptible, processIO } from '../lib/index.js';
import { EXIT, environmentCommand, runCommand, withExitCodes } from './exit.js';
import { renderRefusal } from './render/status-text.js';
import { type Outcome, watchOperations } from './watch/follow.js';
import { LinesView } from './watch/lines.js';
import type { OperationView } from './watch/view.js';

/** `quorate watch ENV`: shows the newest operation, live while it runs. */
export function watchCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('watch')
    .description('show the latest operation step by step; one that is running is followed to its end')
    .option('--follow', 'also follow the operations after it, until Ctrl-C', false)
    .action((name: string, { follow }: { follow: boolean }) =>
      runCommand(io, EXIT.cannotTell, async () => {
        const environment = environmentOf(io.cwd, name);
        const { store } = environment;
        const view = await viewFor(io);
        let last: Outcome | undefined;
        const wasStopped = await interruptible(async (signal) => {
          for await (const event of watchOperations(store, { keepGoing: follow, signal })) {
            if (event.type === 'entry') view.entry(event.entry);
            else {
              view.ended(event.operation, event.outcome);
              last = event.outcome;
            }
          }
          return signal.aborted;
        }).finally(() => view.close());
        if (last === undefined && !wasStopped)
          io.note(`${name}: no operation was recorded yet; --follow waits for one`);
        // The journal lacks refusals from before an operation began, and the fix for an operation that failed.
        const refusal = wasStopped ? null : await lastRefusal(environment);
        if (refusal) io.note(renderRefusal(refusal));
        return exitOf(last);
      }),
    );
  return withExitCodes(command, {
    0: 'it succeeded',
    1: 'it failed or was interrupted',
    2: 'there is no operation, or its result is unknown',
  });
}

function exitOf(last: Outcome | undefined): number {
  if (last === undefined) return EXIT.cannotTell;
  return last === 'done' ? EXIT.done : EXIT.failed;
}

async function viewFor(io: CommandIO): Promise<OperationView> {
  if (!drawsLists(io)) return new LinesView(io.print);
  const { ListView } = await import('./watch/list.js');
  return new ListView(io.print);
}
