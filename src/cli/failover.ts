import { Command, Option } from 'commander';
import { type CommandIO, counted, processIO } from '../lib/index.js';
import { type FailedOver, failoverJob } from '../operations/failover/to-standby.js';
import { seconds } from '../schema/index.js';
import { confirm } from './confirm.js';
import { type DayTwoOptions, dayTwoOptions, deployed, runDayTwo } from './day-two.js';
import { back, toNonVoters } from './failover-non-voters.js';
import { personalShares, type ShareSource, takesShares } from './unseal/own-shares.js';
import { ownInput, type ShareInput } from './unseal/read-share.js';

interface Options extends DayTwoOptions {
  readonly to?: string;
  readonly toFollowers?: true;
  readonly back?: true;
  readonly stop: boolean;
  readonly lost: readonly string[];
  readonly yes: boolean;
}

/** `quorate failover ENV`: moves the cluster of ENV to the standby machines of another environment, or to its non-voters. */
export function failoverCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  const command = new Command('failover')
    .description(
      'move a cluster to another site: to standby machines, losing what was written after the newest snapshot, or to its non-voters (followers), losing what they had not replicated',
    )
    .argument('<environment>', 'environment whose cluster is lost, or is to move')
    .option('--to <environment>', 'environment of the standby machines')
    .addOption(
      new Option('--to-followers', 'promote the non-voters (followers) after losing the primary site').conflicts([
        'to',
        'stop',
      ]),
    )
    .addOption(
      new Option('--back', 'after --to-followers: fail back to the primary site').conflicts([
        'to',
        'toFollowers',
        'stop',
        'lost',
      ]),
    )
    .option('--stop', 'with --to, if the cluster still serves: take a last snapshot, then stop it', false)
    .option(
      '--lost <nodes...>',
      'machines of the failed cluster that cannot be reached and no longer serve clients',
      [],
    )
    .option('--yes', 'do not ask', false);
  const source = takesShares(io, command, input);
  return dayTwoOptions(command).action((name: string, options: Options) => {
    if (options.toFollowers) return toNonVoters(io, name, options);
    if (options.back) return back(io, name, options);
    if (options.to !== undefined) return toStandby(io, source, name, options.to, options);
    return command.error("error: one of the options '--to <environment>', '--to-followers' and '--back' is required");
  });
}

function toStandby(
  io: CommandIO,
  source: ShareSource,
  name: string,
  to: string,
  { stop, lost, yes, ...options }: Options,
) {
  return runDayTwo(io, to, options, {
    kind: 'failover',
    prepare: async (environment) => {
      const origin = await deployed(io.cwd, name);
      if (!options.plan && !yes) await confirm(io, name, `the failover of ${name} to ${to}`);
      const share = options.plan ? null : await personalShares(source, origin);
      return failoverJob(origin.environment, origin.spec, environment, share, { stop, lost });
    },
    render,
  });
}

function render({ from, to, snapshot, leader, voters, rpo_seconds, rto_ms }: FailedOver): string {
  return [
    `${to} has taken over the cluster of ${from}: ${leader ?? 'nobody'} is the leader of ${counted(voters.length, 'voter')} after ${seconds(rto_ms)}`,
    `restored from ${snapshot}: writes of the last ${rpo_seconds} s before the failover are lost`,
  ].join('\n');
}
