import type { Command } from 'commander';
import { type Environment, environmentOf } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { type CompactionReport, planCompaction, size } from '../operations/compact/compact.js';
import { paintFor } from '../schema/index.js';
import { type DayTwoOptions, dayTwoOptions, renderSteps } from './day-two.js';
import { environmentCommand } from './exit.js';
import { table } from './render/table.js';

interface Options extends DayTwoOptions {
  readonly all: boolean;
}

const HELP = `
The engine's data file keeps its size when data is deleted, and a new node copies only live data. So the machines are
replaced one at a time, the leader last, and only while all nodes vote. Each new node votes before the old one leaves.
Nothing else of the last deploy is changed.

Nodes that would free less than a tenth of their file, or less than 32 MiB, are skipped unless you add --all.
After an interruption, the command continues with the remaining nodes.`;

/** `quorate compact ENV`: gives the room of deleted data back to the disks. */
export function compactCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('compact', 'prod')
    .description('reclaim disk space by replacing one node at a time')
    .option('--all', 'also replace nodes that would free little or nothing', false);
  return dayTwoOptions(command)
    .addHelpText('after', HELP)
    .action((name: string, options: Options) => compact(io, environmentOf(io.cwd, name), options));
}

async function compact(io: CommandIO, environment: Environment, { all, plan, json }: Options): Promise<void> {
  const { steps, whyNothing, run } = await planCompaction(environment, all);
  if (plan) {
    const text = steps.length > 0 ? renderSteps(steps) : whyNothing;
    io.print(json ? JSON.stringify({ environment: environment.name, kind: 'compact', steps }, null, 2) : text);
  } else {
    const report = await run(io);
    io.print(json ? JSON.stringify(report, null, 2) : render(report, whyNothing, io));
  }
}

function render({ result, nodes }: CompactionReport, whyNot: string, { interactive, env }: CommandIO): string {
  const rows = nodes.map((one) => [one.slot, one.node, size(one.bytes_before), size(one.bytes)]);
  const sizes = table(['SLOT', 'NODE', 'BEFORE', 'NOW'], rows, paintFor(interactive, env)).join('\n');
  return result === 'nothing' ? `${sizes}\n\n${whyNot}` : sizes;
}
