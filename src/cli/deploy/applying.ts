// The phases that apply an approved plan, and those that follow the apply. Rare ones are loaded on demand.
import { drawsLists, isCi } from '../../lib/index.js';
import { githubContext, postApplyResult } from '../../review/index.js';
import { reasonOf, runOptions } from '../../schema/index.js';
import { type ApplyView, applyPlan, awaitedBy, LinesView } from '../../terraform/apply.js';
import { withHeartbeat } from '../../terraform/heartbeat.js';
import { printError } from '../exit.js';
import { approvalOf } from './approval.js';
import { cloudServiceChange, createsLab, newCustodyOf } from './planned-resources.js';
import { hasSucceeded, isUndecided, type Phase, type Run } from './runner.js';

const STOPPING = '\nTerraform was asked to stop. It finishes what it is doing and saves the state: wait for it.';
const VARIABLES_NOT_KEPT =
  'warning: --var and --var-file are not kept. `quorate heal` replaces a lost machine only if terraform.tfvars or TF_VAR_NAME has the same values.';

export const recordDeletedServers: Phase = {
  title: 'record the servers that the refresh did not find',
  applies: isUndecided,
  run: ({ deleted }) => deleted.record(),
};

export const releaseUnfinishedMachines: Phase = {
  title: 'release what an unfinished first deploy has left',
  applies: isUndecided,
  async run({ io, environment, plan }) {
    const { releaseUnfinished } = await import('./unenrolled.js');
    await releaseUnfinished(io, environment, plan.json);
  },
};

export const applyChanges: Phase = {
  title: 'apply the plan',
  applies: isUndecided,
  async run(run) {
    const { io, plan } = run;
    const view = await viewOf(run);
    let isStopping = false;
    const onInterrupt = () => {
      if (!isStopping) io.note(STOPPING);
      isStopping = true;
    };
    run.applied = await applyPlan(plan, view, onInterrupt, approvalOf(run)).finally(() => view.close());
    run.result = run.applied.succeeded ? 'applied' : 'failed';
  },
};

/** A live list erases the steps, so their details need lines. */
async function viewOf({ io, options }: Run): Promise<ApplyView> {
  const { PhaseLinesView, PhaseView } = await import('./views.js');
  if (drawsLists(io) && !options.json && !options.details && !isCi(io)) return new PhaseView(io.note);
  return options.details || runOptions(io.env).details ? new LinesView(io.note) : new PhaseLinesView(io.note);
}

export const warnOfVariables: Phase = {
  title: 'warn that a repair does not have the variables of the command line',
  applies: ({ result, options }) => result === 'applied' && Boolean(options.var || options.varFile),
  run: ({ io }) => io.note(VARIABLES_NOT_KEPT),
};

/** If that fails, the error is printed and the deploy still counts as applied. */
export const postToPullRequest: Phase = {
  title: 'post the result to the pull request',
  applies: ({ options, applied }) => options.post === 'github' && applied !== undefined,
  async run({ io, review, applied }) {
    if (!applied) return;
    const awaited = applied.errors.map(awaitedBy).find(Boolean);
    const result = { review, succeeded: applied.succeeded, awaited, duration: applied.seconds, output: applied.log };
    try {
      const posted = await postApplyResult(result, githubContext(io.env));
      io.note(posted.reason ?? `pull request ${posted.pullRequest}: comment ${posted.comment}`);
    } catch (error) {
      printError(error, io.note);
    }
  },
};

export const exportKits: Phase = {
  title: 'export the recovery kits of a cluster whose service runs in its cloud',
  // The files of a CI job reach nobody.
  applies: ({ io, result, options, plan }) =>
    result === 'applied' && !options.isStep && !isCi(io) && cloudServiceChange(plan) !== undefined,
  async run(run) {
    const { finishCloudDeploy } = await import('./set-up.js');
    run.setUp = await finishCloudDeploy(run.io, run.environment, cloudServiceChange(run.plan)?.before === null);
  },
};

/** A deploy that fails leaves no cluster in the state, so the one that creates it there is the first successful one. */
export const collectFirstSteps: Phase = {
  title: 'collect the first steps with a new cluster',
  applies: ({ result, options, plan }) =>
    result === 'applied' && !options.isStep && !options.rebuildState && newCustodyOf(plan) !== undefined,
  async run(run) {
    const { io, environment, plan, unfinishedService } = run;
    const { firstSteps } = await import('./first-steps.js');
    // The deploy has succeeded, whatever happens here.
    const unknown = (error: unknown) => [`\nThe next steps cannot be shown: ${reasonOf(error)}`];
    const hasSetUp = (unfinishedService ?? run.setUp) !== undefined;
    run.firstSteps = await firstSteps(io, environment, plan, createsLab(plan), hasSetUp).catch(unknown);
  },
};

export const awaitFirstDrill: Phase = {
  title: 'let the service in the cloud restore its first backup',
  applies: (run) => hasSucceeded(run) && !run.options.isStep && cloudServiceChange(run.plan) !== undefined,
  async run(run) {
    const { io, plan } = run;
    const { firstDrillFailure } = await import('./set-up.js');
    // Terraform has checked these attributes against the schema.
    const service = cloudServiceChange(plan)?.after as Parameters<typeof firstDrillFailure>[1];
    await run.releaseLock();
    const failure = await withHeartbeat(io.note, "the service's first restore drill", () =>
      firstDrillFailure(io, service),
    );
    if (failure === null) return;
    run.setUp = { lines: [], ...run.setUp, failure };
    run.result = 'failed';
  },
};

export const finishSetUp: Phase = {
  title: 'move store and state to the operations host, and start the service',
  applies: (run) => hasSucceeded(run) && run.unfinishedService !== undefined,
  async run(run) {
    const { io, plan, unfinishedService: service } = run;
    if (!service) return;
    const { finishDeploy } = await import('./set-up.js');
    await run.releaseLock();
    const awaited = `the set-up of ${service.host.address}`;
    run.setUp = await withHeartbeat(io.note, awaited, () => finishDeploy(io, service, plan));
    if (run.setUp.failure) run.result = 'failed';
  },
};
