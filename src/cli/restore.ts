import type { Command } from 'commander';
import { externalLines } from '../cluster/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import type { Restored } from '../operations/restore/report.js';
import { restoreJob } from '../operations/restore/restore.js';
import { seconds } from '../schema/index.js';
import { dayTwoOptions, runDayTwo } from './day-two.js';
import { environmentCommand } from './exit.js';

/** `quorate restore ENV --snapshot ID`: restores a snapshot. */
export function restoreCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('restore')
    .description(
      'restore a snapshot, after taking a safety snapshot. What was written after it is lost; --plan says how much',
    )
    .requiredOption('--snapshot <id>', 'id of the snapshot, or latest')
    .option('--lost <nodes...>', 'machines that cannot be reached and will not come back', []);
  return dayTwoOptions(command).action(
    (name: string, options: { plan: boolean; json: boolean; snapshot: string; lost: string[] }) =>
      runDayTwo(io, name, options, {
        kind: 'restore',
        prepare: () => restoreJob(options.snapshot, options.lost),
        render: (result) => renderRestored(result, name),
      }),
  );
}

function renderRestored(
  { snapshot, safety_snapshot, cluster_id, lost, external, leader, voters, recovery_ms }: Restored,
  name: string,
): string {
  const back =
    safety_snapshot === null
      ? [`shares, tokens and policies are those that cluster ${cluster_id} had at that time; newer ones are invalid`]
      : [`to undo: quorate restore ${name} --snapshot ${safety_snapshot}`];
  return [
    `restored ${snapshot}: ${leader} is the leader of ${voters.length} voters, all verified, after ${seconds(recovery_ms)}`,
    `lost: ${lost.text}`,
    ...externalLines(external),
    ...back,
  ].join('\n');
}
