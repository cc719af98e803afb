import type { Command } from 'commander';
import { type ClusterSpec, ExternalCheck, externalLines, type JobContext } from '../cluster/index.js';
import { type Environment, notDeployed, observeCluster } from '../environment/index.js';
import { type CommandIO, interruptible, processIO } from '../lib/index.js';
import { foresee, readCluster, runOperation } from '../operations/job/run.js';
import { returnJob } from '../operations/rollback/allow-downgrade.js';
import { type RestoreCost, restoreCost } from '../operations/rollback/restore-cost.js';
import { judgeRollBack, rollBack } from '../operations/rollback/roll-back.js';
import { duration, paintFor, QuorateError } from '../schema/index.js';
import { confirm } from './confirm.js';
import { deployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { type PlanReport, planReportOf } from './plan/report.js';
import { renderPlan } from './render/plan.js';

interface RollbackOptions {
  readonly plan: boolean;
  readonly yes: boolean;
  readonly restore: boolean;
}

/** `quorate rollback ENV`: removes the new nodes of an unfinished rollout; the old ones continue to serve. */
export function rollbackCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('rollback')
    .description(
      'roll back an unfinished rollout: remove its new nodes from Raft and load balancer; the old ones continue to serve',
    )
    .option('--plan', 'show the steps, change nothing', false)
    .option('--yes', 'do not ask', false)
    .option(
      '--restore',
      'if a node of the new version has been the leader: restore the snapshot from before the upgrade; shows first what is lost',
      false,
    )
    .addHelpText(
      'after',
      '\nAfterwards deploy the old image: it builds a new generation, and Terraform removes both others. With --restore' +
        '\nnothing changes before that deploy, which restores the snapshot once no node of the new version is left.',
    )
    .action(async (name: string, { plan, yes, restore }: RollbackOptions) => {
      const { environment, spec } = await deployed(io.cwd, name);
      if (restore) return await goBack(io, environment, spec, { plan, yes });
      const observed = await observeCluster(environment);
      if (!observed) throw notDeployed(environment);
      io.print(renderPlan(wayBack(observed), paintFor(io.interactive, io.env)));
      if (plan) return;
      if (!yes) await confirm(io, name, `the rollback of ${name}`);
      io.note(await interruptible((signal) => rollBack(environment, spec, signal, io.note)));
      io.note(`deploy the old image now: its machines replace both generations`);
    });
  return withExitCodes(command, { 0: 'rolled back, or shown', 1: 'no rollback is possible, or failed' });
}

/** Shows what a restore would lose before it asks for confirmation. */
async function goBack(
  io: CommandIO,
  environment: Environment,
  spec: ClusterSpec,
  { plan, yes }: Pick<RollbackOptions, 'plan' | 'yes'>,
): Promise<void> {
  const cost = await restoreCost(environment, spec);
  if (cost === null) {
    throw new QuorateError(
      'QRT-NO-SNAPSHOT',
      `${environment.name} has no snapshot from before an upgrade`,
      'Every deploy that replaces running members takes one. Before the first such deploy there is nothing to roll back to.',
    );
  }
  io.print(renderRestoreCost(cost));
  const { name } = environment;
  const { id, engine } = cost.snapshot;
  await interruptible(async (signal) => {
    const preview = (ctx: JobContext) => new ExternalCheck({ ...ctx, progress: io.note }, cost.snapshot).preview();
    for (const line of externalLines(await readCluster(environment, spec, preview, signal))) io.print(line);
    if (plan) {
      await foresee(environment, spec, 'rollback', returnJob(id), signal);
      return;
    }
    if (!yes) await confirm(io, name, `the rollback of ${name} to ${engine.version}`);
    await runOperation(environment, spec, 'rollback', returnJob(id), { signal, progress: io.note });
    io.note(`deploy ${engine.name} ${engine.version} now: that deploy ends by restoring ${id}`);
    io.note(`to cancel the rollback instead, deploy ${spec.engine.version}`);
  });
}

type ClusterView = NonNullable<Awaited<ReturnType<typeof observeCluster>>>;

/** The plan of the rollback. A deploy would stop at `QRT-ROLLED-BACK`; here that is the wanted end, not a problem. */
function wayBack({ spec, observation }: ClusterView): PlanReport {
  const now = Date.now();
  const { noted, rollback } = judgeRollBack(spec, observation.observed, now);
  const observed = { ...noted, paused: null, opState: { ...noted.opState, rollback } };
  const report = planReportOf(spec, { ...observation, observed }, now);
  return report.problem?.code === 'QRT-ROLLED-BACK' ? { ...report, problem: null } : report;
}

/** What a restore would lose, as text for the user who has to decide. */
export function renderRestoreCost({ snapshot, window, entries, leases }: RestoreCost): string {
  const { id, engine, taken } = snapshot;
  return [
    `snapshot ${id} of ${engine.name} ${engine.version}, taken ${taken}`,
    `lost: everything written in the ${duration(window)} since, ${entries === null ? 'an unknown number of' : entries} log entries`,
    `      and everything written until a deploy of ${engine.name} ${engine.version} has restored it`,
    ...leaseLines(leases),
  ].join('\n');
}

function leaseLines(leases: RestoreCost['leases']): string[] {
  if (leases === null) return ['leases issued since: unknown, an administrator has to list them (sys/leases/lookup)'];
  const tail = leases.length === 0 ? '' : '; nothing would revoke what they gave access to:';
  return [`leases issued since: ${leases.length}${tail}`, ...leases.map((lease) => `  ${lease}`)];
}
