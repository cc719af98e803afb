import { Command } from 'commander';
import { type Environment, environmentOf } from '../environment/index.js';
import { processShell, type Shell } from '../lib/index.js';
import { type CompactionReport, planCompaction, size } from '../operations/compact/compact.js';
import { paintFor } from '../schema/index.js';
import { dayTwoOptions, renderSteps } from './day-two.js';
import { EXIT, ending } from './exit.js';
import { table } from './render/table.js';

interface Options {
  readonly all: boolean;
  readonly plan: boolean;
  readonly json: boolean;
}

const HELP = `
The engine's data file keeps its size when data is deleted. A new node copies only what is there, so that each machine
is replaced by a new one, one after the other: followers first, the leader last, and each only while all nodes vote. The
new node votes before the old one leaves. Nothing else of the last deploy is changed.

Nodes with less than a tenth of their file to give back (or less than 16 MiB) are left as they are, except with --all.
After an interruption the command goes on with the nodes that are left.`;

/** `quorate compact ENV`: gives the room of deleted data back to the disks. */
export function compactCommand(shell: Shell = processShell): Command {
  const command = new Command('compact')
    .description('replace one node after the other, to free the disk space of deleted data')
    .argument('<environment>', 'environment, for example prod')
    .option('--all', 'also replace nodes that would free little or nothing', false);
  return dayTwoOptions(command)
    .addHelpText('after', HELP)
    .action((name: string, options: Options) =>
      ending(shell, EXIT.failed, async () => await compact(shell, environmentOf(shell.cwd, name), options)),
    );
}

async function compact(shell: Shell, environment: Environment, { all, plan, json }: Options): Promise<number> {
  const { steps, whyNothing, run } = await planCompaction(environment, all);
  if (plan) {
    const text = steps.length > 0 ? renderSteps(steps) : whyNothing;
    shell.print(json ? JSON.stringify({ environment: environment.name, kind: 'compact', steps }, null, 2) : text);
  } else {
    const report = await run(shell);
    shell.print(json ? JSON.stringify(report, null, 2) : render(report, whyNothing, shell));
  }
  return EXIT.done;
}

function render({ result, nodes }: CompactionReport, whyNot: string, { interactive, env }: Shell): string {
  const rows = nodes.map((one) => [one.slot, one.node, size(one.bytes_before), size(one.bytes)]);
  const sizes = table(['SLOT', 'NODE', 'BEFORE', 'NOW'], rows, paintFor(interactive, env)).join('\n');
  return result === 'nothing' ? `${sizes}\n\n${whyNot}` : sizes;
}
