import { Command } from 'commander';
import { type CommandIO, processIO } from '../lib/index.js';
import type { DrillReport } from '../operations/drills/drill.js';
import { failoverDrill, healJob, partitionDrill, rebootDrill } from '../operations/drills/drills.js';
import { drillTools } from '../operations/drills/faults.js';
import { restoreDrillJob } from '../operations/drills/restore.js';
import type { RestoreDrill } from '../operations/drills/restore-record.js';
import { seconds } from '../schema/index.js';
import { asDayTwo, type DayTwoOptions, dayTwoOptions, runDayTwo } from './day-two.js';
import { environmentCommand } from './exit.js';
import { renderWrites } from './render/writes.js';

/** `quorate drill failover|partition|reboot|restore|heal ENV` */
export function drillCommand(io: CommandIO = processIO): Command {
  const drill = new Command('drill');
  for (const command of [...faultCommands(io), restoreDrillCommand(io)]) drill.addCommand(command);
  return drill;
}

interface Options extends DayTwoOptions {
  readonly zone?: string;
}

/** `quorate drill failover|partition|reboot|heal ENV`: a fault that is made, measured and undone. */
function faultCommands(io: CommandIO): readonly Command[] {
  return [
    zoned(sub('failover', 'power off the leader, or a whole zone, and power it on again')).action(
      run(io, 'failover', failoverDrill),
    ),
    zoned(sub('partition', 'cut the network of the leader’s zone, or of another, and restore it')).action(
      run(io, 'partition', partitionDrill),
    ),
    sub('reboot', 'reboot all members at once').action(run(io, 'reboot', rebootDrill)),
    sub('heal', 'undo what an interrupted drill left behind').action((name: string, options: Options) =>
      runDayTwo(io, name, options, {
        kind: 'heal',
        prepare: (environment, spec) => healJob(drillTools(environment, spec, new AbortController().signal)),
        render: (started) => (started.length === 0 ? 'no machine was off' : `started ${started.join(', ')}`),
      }),
    ),
  ];
}

function sub(name: string, description: string): Command {
  const command = environmentCommand(name).description(description);
  return dayTwoOptions(command);
}

function zoned(command: Command): Command {
  return command.option('--zone <zone>', 'zone (default: that of the leader)');
}

function run(io: CommandIO, drill: string, jobOf: typeof failoverDrill) {
  return (name: string, options: Options) =>
    runDayTwo(io, name, options, {
      kind: `drill-${drill}`,
      prepare: (environment, spec) => (context, interrupted) =>
        jobOf(drillTools(environment, spec, context.signal), options.zone)(context, interrupted),
      render,
    });
}

function render({
  drill,
  struck,
  leader_before: before,
  leader_after: after,
  leader_ms,
  whole_ms,
  writes,
}: DrillReport) {
  const led =
    leader_ms === 0
      ? `${before} leads on`
      : `${after} led ${after === before ? 'again ' : ''}after ${seconds(leader_ms)}`;
  const lines = [`${drill} of ${struck.join(', ')}: ${led}, healthy again ${seconds(whole_ms)} after the fault ended`];
  return [...lines, ...renderWrites(writes)].join('\n');
}

/** `quorate drill restore ENV` */
function restoreDrillCommand(io: CommandIO): Command {
  const command = environmentCommand('restore')
    .description('restore the newest snapshot into an isolated copy, check that all data is there, and remove the copy')
    .summary('verify that the newest snapshot can be restored')
    .option('--from-copy', 'read the snapshot from its copy outside the cluster', false);
  return asDayTwo(io, command, (_name: string, options: DayTwoOptions & { readonly fromCopy: boolean }) => ({
    kind: 'drill-restore',
    prepare: (environment) => restoreDrillJob(environment, { fromCopy: options.fromCopy }),
    render: renderDrill,
  }));
}

function renderDrill({ snapshot, mounts, policies, applied_index, fence, phases }: RestoreDrill): string {
  const { founded, restored, checked, removed } = phases;
  return [
    `${snapshot} can be restored: canary found, ${mounts.length} mounts, ${policies} policies, entries up to ${applied_index}`,
    `${seconds(founded + restored + checked + removed)}: copy initialized ${seconds(founded)}, restored ${seconds(restored)}, checked ${seconds(checked)}, removed ${seconds(removed)}`,
    `isolated: only ${fence.interfaces.join(', ')}, ${fence.refused} addresses of the cluster unreachable`,
  ].join('\n');
}
