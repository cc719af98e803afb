import { type CommandIO, interruptible } from '../lib/index.js';
import { backJob, type MovedBack } from '../operations/failover/failback.js';
import { nonVotersLoss, type TakenOver, toNonVotersJob } from '../operations/failover/to-non-voters.js';
import { readCluster } from '../operations/job/run.js';
import { deployCommand, seconds } from '../schema/index.js';
import { interruptedSteps } from '../state/index.js';
import { confirm } from './confirm.js';
import { type DayTwoOptions, runDayTwo } from './day-two.js';

interface Options extends DayTwoOptions {
  readonly lost: readonly string[];
  readonly yes: boolean;
}

const KIND = 'failover to followers';

/** `quorate failover ENV --to-followers`: the non-voters of ENV become its cluster. */
export function toNonVoters(io: CommandIO, name: string, { lost, yes, ...options }: Options): Promise<void> {
  return runDayTwo(io, name, options, {
    kind: KIND,
    prepare: async (environment, spec) => {
      if (options.plan || !yes) {
        const interrupted = await interruptedSteps(environment.store, KIND);
        const loss = await interruptible((signal) =>
          readCluster(environment, spec, (context) => nonVotersLoss(context, lost, interrupted), signal),
        );
        if (loss !== null) io.note(loss);
        if (!options.plan) await confirm(io, name, `the failover of ${name} to its followers`);
      }
      return toNonVotersJob(lost);
    },
    render: (result) => renderTakeover(name, result),
  });
}

/** `quorate failover ENV --back`: the primary site of ENV leads again. */
export function back(io: CommandIO, name: string, { yes, ...options }: Options): Promise<void> {
  return runDayTwo(io, name, options, {
    kind: 'failover back',
    prepare: async () => {
      if (!options.plan && !yes) await confirm(io, name, `the move of ${name} back to its primary site`);
      return backJob;
    },
    render: ({ leader, voters, followers }: MovedBack) =>
      `the primary site of ${name} is active again: leader ${leader}, voters ${voters.length}, followers ${followers.length}`,
  });
}

function renderTakeover(name: string, { node, leader, voters, stale, loss, serving_ms }: TakenOver): string {
  const after = serving_ms === null ? '' : ` after ${seconds(serving_ms)}`;
  return [
    `${node} has taken over the cluster of ${name}${after}: leader ${leader ?? 'none'}, voters ${voters.length}`,
    loss,
    ...(voters.length < 3
      ? ['The cluster cannot survive the loss of a node now. For more voters raise followers.count and deploy.']
      : []),
    ...(stale.length === 0
      ? []
      : [`When the other site is back, \`${deployCommand(name)}\` wipes its nodes and joins them as non-voters.`]),
  ].join('\n');
}
