// The phases that make a plan, and find out whether there is anything to approve. Rare checks are loaded on demand.
import { originalName } from '../../environment/index.js';
import { isCi } from '../../lib/index.js';
import { accountOf } from '../../platforms/index.js';
import { configurationStackIn } from '../../terraform/configuration-stacks.js';
import { DeletedServers } from '../../terraform/generations.js';
import type { PlanOptions } from '../../terraform/stack-plan.js';
import type { SynthesisedStack } from '../../terraform/synthesis.js';
import { lockingReleases } from '../engine/lock.js';
import type { Acknowledged } from '../review/acknowledgements.js';
import { reviewStack } from '../review-run.js';
import { acknowledgedFor, confirm } from './approval.js';
import { plannedService } from './planned-resources.js';
import type { DeployRequest } from './request.js';
import { isUndecided, type Phase, type Planned, type PlanPhase } from './runner.js';

export const planChanges: PlanPhase = {
  title: "lock new releases, provide the state's bucket, check the location of the store, plan and review",
  async run(request) {
    const { io, environment, options, rehearsal } = request;
    const acknowledged = acknowledgedFor(request);
    const run = {
      ...options.run,
      rehearsal,
      deploying: true,
      destroying: false,
      details: options.details || undefined,
      rebuildState: options.rebuildState ? originalName(io.cwd, environment) : undefined,
      allowOlder: options.allowOlder ? originalName(io.cwd, environment) : undefined,
    };
    const beforePlan = async (stack: SynthesisedStack) => {
      if (rehearsal) return;
      const { provideStateBucket } = await import('./state-bucket.js');
      await provideStateBucket(request, stack);
      const { checkSharedStore } = await import('./shared-store.js');
      await checkSharedStore(io, stack);
    };
    const plan = () => planAndReview(request, acknowledged, { run, beforePlan });
    // In CI, nobody would review or commit the lock of a release that is used for the first time.
    return await (isCi(io) ? plan() : lockingReleases(io, plan));
  },
};

export const planDestruction: PlanPhase = {
  title: 'plan the destruction, and review it',
  async run(request) {
    const run = { rehearsal: request.rehearsal, deploying: false, destroying: true };
    return await planAndReview(request, { acknowledgements: [] }, { run, destroy: true });
  },
};

async function planAndReview(
  { io, stack, options }: DeployRequest,
  acknowledged: Acknowledged,
  own: Partial<PlanOptions>,
): Promise<Planned> {
  const deleted = new DeletedServers(io);
  const reviewing = { securityOnly: false, fail: false, verbose: false, ...options, acknowledged };
  const { plan, review } = await reviewStack(stack, reviewing, {
    ...io,
    ...own,
    isWhole: async (object) => (await accountOf([object.type])).isWhole(object),
    learn: (json) => deleted.assume(json),
  });
  return { plan, review, deleted };
}

export const importLostObjects: Phase = {
  title: "import the objects that a configuration stack's state has lost",
  applies: ({ plan }) => configurationStackIn(plan) !== undefined,
  async run(run) {
    const { io, plan, asks, approved } = run;
    const { findLostObjects } = await import('../configuration/lost-objects.js');
    const lost = await findLostObjects(io, plan, asks ? 'terminal' : 'option');
    if (!lost) return;
    io.note(lost.text);
    if (approved) {
      io.note('QRT-REVIEW-NOT-APPROVED: nobody has approved that import. Deploy once without --approved.');
      run.result = 'refused';
      return;
    }
    await confirm(run, 'Import them, and plan again?');
    if (run.result === 'declined') return;
    await lost.import();
    run.hasImported = true;
  },
};

export const planAfterImport: Phase = {
  title: 'plan again, with the imported objects',
  applies: ({ hasImported }) => hasImported === true,
  async run(run) {
    run.plan.dispose();
    Object.assign(run, await planChanges.run(run));
  },
};

export const stopOnPlanErrors: Phase = {
  title: 'stop: Terraform cannot apply a plan that has errors',
  applies: ({ plan }) => plan.complaint !== null,
  run(run) {
    run.result = 'failed';
  },
};

export const checkSurvivors: Phase = {
  title: 'check that a restore from kits deletes nothing that is left of the old cluster',
  applies: (run) => isUndecided(run) && run.options.run?.restoring !== undefined,
  async run({ plan }) {
    const { assertSparesSurvivors } = await import('./survivors.js');
    assertSparesSurvivors(plan.json);
  },
};

export const findUnfinishedSetUp: Phase = {
  title: 'check whether store and state have to move to the operations host',
  applies: (run) => isUndecided(run) && !run.options.isStep && plannedService(run.plan) !== undefined,
  async run(run) {
    const { unfinishedService } = await import('./set-up.js');
    run.unfinishedService = (await unfinishedService(run.io, run.plan)) ?? undefined;
  },
};

export const stopWithoutChanges: Phase = {
  title: 'stop: the plan has no changes',
  applies: (run) => isUndecided(run) && run.review.decision === 'nothing',
  run(run) {
    run.result = 'nothing';
  },
};

export const checkNothingRuns: Phase = {
  title: 'check that nothing runs that the state does not know',
  applies: ({ result }) => result === 'nothing',
  async run({ io, environment, plan }) {
    const { assertNothingToDestroy } = await import('./still-running.js');
    await assertNothingToDestroy(io, environment, plan.configurationFile);
  },
};
