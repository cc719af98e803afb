// Everything that a deploy and a destroy do, in order. Each phase says itself whether it applies.
import type { CommandIO } from '../../lib/index.js';
import type { RunOptions } from '../../schema/index.js';
import { EXIT } from '../exit.js';
import * as applying from './applying.js';
import * as approval from './approval.js';
import * as planning from './planning.js';
import { assertConfirmable, type DeployOptions, readRequest } from './request.js';
import { noteKeptBucket, reportResult } from './result.js';
import { type Phases, runPhases } from './runner.js';

const DEPLOY: Phases = [
  planning.planChanges,
  planning.importLostObjects,
  planning.planAfterImport,
  planning.stopOnPlanErrors,
  planning.checkSurvivors,
  planning.findUnfinishedSetUp,
  planning.stopWithoutChanges,
  approval.checkReview,
  approval.checkNewPolicies,
  approval.showReview,
  approval.confirmChanges,
  approval.confirmSetUp,
  applying.recordDeletedServers,
  applying.applyChanges,
  applying.warnOfVariables,
  applying.postToPullRequest,
  applying.exportKits,
  applying.collectFirstSteps,
  applying.awaitFirstDrill,
  applying.finishSetUp,
  reportResult,
];

const DESTROY: Phases = [
  planning.planDestruction,
  planning.stopOnPlanErrors,
  planning.stopWithoutChanges,
  planning.checkNothingRuns,
  approval.checkMountDeletion,
  approval.showReview,
  approval.confirmChanges,
  applying.recordDeletedServers,
  applying.releaseUnfinishedMachines,
  applying.applyChanges,
  reportResult,
  noteKeptBucket,
];

/** Returns the exit code. @throws QuorateError of the request, and of any phase */
export async function deploy(io: CommandIO, stack: string, options: DeployOptions): Promise<number> {
  return await runPhases(DEPLOY, readRequest(io, stack, options));
}

/** Returns the exit code. @throws QuorateError of the request, and of any phase */
export async function destroy(io: CommandIO, stack: string, options: DeployOptions): Promise<number> {
  const request = readRequest(io, stack, options);
  assertConfirmable(request, `destroying ${stack}`, 'Add --auto-approve.');
  return await runPhases(DESTROY, request);
}

export interface StepOptions extends Pick<RunOptions, 'inPlace' | 'restoring'> {
  /** Whether it also finishes the set-up and reports its result. @default only a failure is reported */
  readonly isLast?: boolean;
}

/** Deploys without asking, for a command whose plan was approved. Returns whether it succeeded. */
export async function deployAsStep(io: CommandIO, stack: string, { isLast, ...run }: StepOptions): Promise<boolean> {
  const options = { autoApprove: true, json: false, details: false, isStep: !isLast, run };
  return (await deploy({ ...io, print: io.note }, stack, options)) === EXIT.done;
}
