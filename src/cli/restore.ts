import { type Command, Option } from 'commander';
import { externalLines } from '../cluster/index.js';
import { type CommandIO, counted, processIO } from '../lib/index.js';
import type { Restored } from '../operations/restore/report.js';
import { restoreJob } from '../operations/restore/restore.js';
import { seconds } from '../schema/index.js';
import { dayTwoOptions, runDayTwo } from './day-two.js';
import { environmentCommand } from './exit.js';
import type { FromKitsOptions } from './restore/from-kits.js';

type Options = Omit<FromKitsOptions, 'kit' | 'snapshot'> & Partial<FromKitsOptions>;

/** `quorate restore ENV --snapshot ID` restores a snapshot, and `--kit FILES` a whole environment. */
export function restoreCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('restore')
    .description(
      'restore a snapshot, after taking a safety snapshot. What was written after it is lost; --plan says how much',
    )
    .option('--snapshot <id>', 'id of the snapshot, or latest; with --kit also a file, and latest by default')
    .option(
      '--lost <nodes...>',
      'machines that will not come back; with --kit, addresses that are no longer theirs, or the word store',
      [],
    )
    .option('--kit <files...>', 'after the loss of servers and store: rebuild everything from these recovery kits')
    .option('--key <files...>', 'with --kit: private keys that gpg does not have', [])
    .option('--backup-credentials-file <file>', 'with --kit: credentials for the storage of copyTo')
    .addOption(new Option('--reply-to <file>', "with --kit: only answer another holder's request").conflicts('plan'))
    .option('--yes', 'with --kit: do not ask', false);
  return dayTwoOptions(command).action(async (name: string, options: Options, self: Command) => {
    const { kit, snapshot } = options;
    if (kit) {
      const { restoreFromKits } = await import('./restore/from-kits.js');
      return await restoreFromKits(io, name, {
        ...options,
        kit,
        snapshot: snapshot ?? 'latest',
        wantsSnapshot: snapshot !== undefined,
      });
    }
    if (snapshot === undefined)
      self.error("error: required option '--snapshot <id>' not specified", {
        code: 'commander.missingMandatoryOptionValue',
      });
    if (options.key.length > 0 || (options.replyTo ?? options.backupCredentialsFile) !== undefined)
      self.error('error: --key, --reply-to and --backup-credentials-file need --kit');
    await runDayTwo(io, name, options, {
      kind: 'restore',
      prepare: () => restoreJob(snapshot, options.lost),
      render: (result) => renderRestored(result, name),
    });
  });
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
    `restored ${snapshot}: ${leader} is the leader of ${counted(voters.length, 'voter')}, all verified, after ${seconds(recovery_ms)}`,
    `lost: ${lost.text}`,
    ...externalLines(external),
    ...back,
  ].join('\n');
}
