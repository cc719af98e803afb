import { readFileSync } from 'node:fs';
import { Command, Option } from 'commander';
import { environmentOf, findProjectDir, originalName } from '../environment/index.js';
import { type CommandIO, drawsLists, isCi, processIO, wrap } from '../lib/index.js';
import { withDeployLock } from '../operations/heal/busy.js';
import { ALLOW_OLDER, DEPLOYING, REBUILD_STATE } from '../platforms/index.js';
import {
  githubContext,
  isReviewJson,
  parseJson,
  postApplyResult,
  projectsOf,
  type Review,
  refusalOf,
  render,
  toPlan,
  toReview,
} from '../review/index.js';
import { isRehearsal, LOCAL_COPY, plannedEnvironment, QuorateError, reasonOf } from '../schema/index.js';
import { approval, who } from '../state/index.js';
import { type Applied, type ApplyView, applyPlan, awaitedBy, LinesView, outputsOf } from '../terraform/apply.js';
import { DeletedServers } from '../terraform/generations.js';
import { declarationOf, stackDigest } from '../terraform/offline/digest.js';
import { readStack } from '../terraform/offline/revision.js';
import type { PlanOptions, StackPlan } from '../terraform/stack-plan.js';
import type { VariableOptions } from '../terraform/variables.js';
import { ask } from './confirm.js';
import { isOnThisComputer, newCustodyOf, noteHolders } from './deploy/new-custody.js';
import { type DeployResult, tell } from './deploy/result.js';
import { lockingReleases } from './engine/lock.js';
import { EXIT, printError, runCommand, withExitCodes } from './exit.js';
import { addVariableOptions, detailsOption, type ReportOptions } from './review-options.js';
import { reviewStack } from './review-run.js';

interface Options extends VariableOptions {
  readonly autoApprove: boolean;
  readonly approved?: string;
  readonly ack?: string;
  readonly post?: 'github';
  readonly json: boolean;
  readonly details: boolean;
  readonly destroy?: boolean;
  readonly local?: boolean;
  readonly rebuildState?: boolean;
  readonly allowOlder?: boolean;
  /** Whether another command runs it, which shows its own plan and result. */
  readonly isStep?: boolean;
  /** Whether this plan follows the import of objects that the state had lost. */
  readonly hasImported?: boolean;
}

const HELP = `
The stack is synthesized and planned, and the plan is reviewed as \`quorate diff\` does. What the review blocks is not
applied; anything else is applied after a "yes" on the terminal, or at once with --auto-approve.

With --approved FILE only what was approved is applied: FILE is the review, written by \`quorate review --stack ENV
--format json\`. If the new plan does the same, that very plan is applied, else nothing is, and the difference is shown.
After a review with --against, the stack must be the reviewed one, and its plan may do nothing more or worse.

Ctrl-C asks Terraform to stop: it finishes or undoes what it is doing and saves the state. Deploy again to continue.

Exit codes: 0 applied or nothing to do, 1 planning or applying failed, 4 refused by the review, 64 wrong usage.`;

const VARIABLES_NOT_KEPT =
  'warning: --var and --var-file are not kept. `quorate heal` replaces a lost machine only if terraform.tfvars or TF_VAR_NAME has the same values.';

/** `quorate deploy ENV`: plan, review, confirmation, apply; with no cdktf-cli. */
export function deployCommand(io: CommandIO = processIO): Command {
  return addVariableOptions(new Command('deploy'))
    .argument('<environment>', 'stack of the project, for example lab')
    .option('--auto-approve', 'apply without asking', false)
    .option('--approved <file>', 'apply only if the changes are those of this approved review (JSON)')
    .option('--ack <file>', 'acknowledged findings (default: review-acknowledgements.json, where there is one)')
    .option('--rebuild-state', "Terraform's state is lost permanently: move the cluster to new machines", false)
    .option('--allow-older', 'deploy although a newer Quorate made the last deploy', false)
    .addOption(localOption())
    .addOption(detailsOption())
    .addOption(new Option('--post <where>', 'post the result to the pull request').choices(['github']))
    .option('--json', 'print the result as JSON; needs --auto-approve or --approved', false)
    .addHelpText('after', HELP)
    .action((name: string, options: Options) => runCommand(io, EXIT.failed, () => deploy(io, name, options)));
}

/** `quorate destroy ENV`: destroys everything in the stack, on any platform. */
export function destroyCommand(io: CommandIO = processIO): Command {
  const command = addVariableOptions(new Command('destroy'))
    .argument('<environment>', 'stack of the project, for example lab')
    .option('--auto-approve', 'destroy without asking', false)
    .addOption(localOption())
    .addOption(detailsOption())
    .option('--json', 'print the result as JSON; needs --auto-approve', false)
    .action((name: string, options: Options) =>
      runCommand(io, EXIT.failed, () => deploy(io, name, { ...options, destroy: true })),
    );
  return withExitCodes(command, { 0: 'destroyed, or there was nothing', 1: 'refused or failed' });
}

function localOption(): Option {
  return new Option('--local', "the stack's local copy ENV-rehearsal, in containers on this host");
}

/**
 * Deploys without asking, for a command whose plan was approved. Returns whether it succeeded.
 *
 * @param isLast whether it also finishes the set-up and reports its result. @default only a failure is reported
 */
export async function deployAsStep(io: CommandIO, name: string, { isLast = false } = {}): Promise<boolean> {
  const options = { autoApprove: true, json: false, details: false, isStep: !isLast };
  return (await deploy({ ...io, print: io.note }, name, options)) === EXIT.done;
}

async function deploy(io: CommandIO, name: string, options: Options): Promise<number> {
  // The constructs read it during synthesis, in another process.
  if (options.local) process.env[LOCAL_COPY] = '1';
  const open = () => environmentOf(io.cwd, plannedEnvironment(name, process.env));
  return await withDeployLock(open, io.note, (release) => planAndApply(io, name, options, release));
}

async function planAndApply(
  io: CommandIO,
  name: string,
  options: Options,
  releaseLock: () => Promise<void>,
): Promise<number> {
  const environment = plannedEnvironment(name, process.env);
  const approved = options.approved === undefined ? null : readApproved(options.approved, name);
  const asks = approved === null && !options.autoApprove;
  if (asks && (options.json || !io.interactive)) {
    throw new QuorateError(
      'QRT-CONFIRM',
      `${options.destroy ? 'destroying' : 'a deploy of'} ${name} has to be confirmed, and there is no terminal to ask on`,
      options.destroy
        ? 'Add --auto-approve.'
        : 'Add --auto-approve, or --approved FILE to apply a review that was approved.',
    );
  }
  const report = { securityOnly: false, fail: false, verbose: false, ...options };
  if (options.rebuildState) process.env[REBUILD_STATE] = originalName(io.cwd, environment);
  if (options.allowOlder) process.env[ALLOW_OLDER] = originalName(io.cwd, environment);
  process.env[DEPLOYING] = options.destroy ? '0' : '1';
  const deleted = new DeletedServers(io);
  const { plan, review } = await reviewDeploy(name, report, {
    ...io,
    destroy: options.destroy === true,
    // Loaded only then: nearly no deploy needs it.
    isWhole: async (object) => {
      const { accountOf } = await import('../platforms/index.js');
      return await (await accountOf([object.type])).isWhole(object);
    },
    learn: (json) => deleted.assume(json),
    beforePlan: async (stack) => {
      if (options.destroy || isRehearsal(process.env)) return;
      await (await import('./deploy/shared-store.js')).checkSharedStore(io, stack);
    },
  });
  let finishSetUp: Awaited<ReturnType<typeof unfinishedSetUp>> = null;
  const end = async (result: DeployResult, applied?: Applied) => {
    const hasSucceeded = result === 'applied' || result === 'nothing';
    if (options.isStep && hasSucceeded) return EXIT.done;
    const isFirst = result === 'applied' && !options.rebuildState;
    const firstSteps = isFirst ? await firstStepsOf(io, environment, plan, finishSetUp !== null) : [];
    const setUp = hasSucceeded && finishSetUp ? await releaseLock().then(finishSetUp) : undefined;
    return await tell(io, options.json, {
      name,
      review,
      result: setUp?.failure ? 'failed' : result,
      isLab: isNewLab(plan),
      firstSteps,
      setUp,
      applied,
      outputs: applied?.outputs ?? outputsOf(plan),
    });
  };
  try {
    // Terraform cannot apply a plan that has errors. They have been shown already.
    if (plan.complaint !== null) return await end('failed');
    const lost = options.destroy || options.hasImported ? null : await lostObjects(io, plan, asks);
    if (lost) {
      io.note(lost.text);
      if (approved)
        io.note('QRT-REVIEW-NOT-APPROVED: nobody has approved that import. Deploy once without --approved.');
      if (approved) return await end('refused');
      if (asks && !(await isAccepted(io, 'Import them, and plan again?'))) return EXIT.failed;
      await lost.import();
      return await planAndApply(io, name, { ...options, hasImported: true }, releaseLock);
    }
    if (!options.isStep) finishSetUp = await unfinishedSetUp(io, plan);
    if (review.decision === 'nothing' && options.destroy) {
      const { assertNothingToDestroy } = await import('./deploy/still-running.js');
      await assertNothingToDestroy(io, environment, plan.configurationFile);
    }
    if (review.decision === 'nothing') {
      const question = 'Move store and state to the operations host, and start the service?';
      return asks && finishSetUp && !(await isAccepted(io, question)) ? EXIT.failed : await end('nothing');
    }
    // The review blocks deletions, but a destroy is meant to delete. The provider enforces deletion protection.
    const blocked = options.destroy ? null : blockOf(review);
    const unreviewed = approved === null ? blocked : unapproved(io, approved, review, plan);
    const refusal = unreviewed ?? (await configurationRefusal(io, review, plan));
    if (refusal === null) plan.provider.accept();
    if (!options.json && ((approved === null && !options.isStep) || refusal !== null)) {
      const colour = io.interactive && !io.env['NO_COLOR'];
      io.print(wrap((await render(review, 'terminal', { colour, details: options.details })).trimEnd(), io.columns));
      await noteHolders(io, plan);
    }
    if (refusal !== null) {
      io.note(refusal);
      return await end('refused');
    }
    if (asks && !(await isAccepted(io, 'Apply these changes?'))) return EXIT.failed;
    await deleted.record();
    if (options.destroy) {
      const { releaseUnfinished } = await import('./deploy/unenrolled.js');
      await releaseUnfinished(io, environment, plan.json);
    }
    const applied = await apply(io, plan, options.json, approvalOf(io, approved, asks));
    if (applied.succeeded && !options.destroy && (options.var || options.varFile)) io.note(VARIABLES_NOT_KEPT);
    if (options.post === 'github') await postResult(review, applied);
    return await end(applied.succeeded ? 'applied' : 'failed', applied);
  } finally {
    plan.dispose();
  }
}

async function isAccepted({ note }: CommandIO, question: string): Promise<boolean> {
  if ((await ask(`\n${question} Only "yes" is accepted: `)) === 'yes') return true;
  note('Nothing was changed.');
  return false;
}

async function lostObjects(io: CommandIO, plan: StackPlan, asks: boolean) {
  if (!readFileSync(plan.configurationFile, 'utf8').includes('"quorate_environment"')) return null;
  return await (await import('./configuration/lost-objects.js')).findLostObjects(
    io,
    plan,
    asks ? 'terminal' : 'option',
  );
}

/** What follows the apply, if the store is not on the stack's operations host yet. */
async function unfinishedSetUp(io: CommandIO, plan: StackPlan) {
  if (!readFileSync(plan.configurationFile, 'utf8').includes('"quorate_service"')) return null;
  const { finishDeploy, unfinishedService } = await import('./deploy/set-up.js');
  const service = unfinishedService(io, plan);
  return service && (() => finishDeploy(io, service, plan));
}

function isNewLab(plan: StackPlan): boolean {
  return newCustodyOf(plan)?.type === 'lab' && isOnThisComputer(plan);
}

/** A deploy that fails leaves no cluster in the state, so the one that creates it there is the first successful one. */
async function firstStepsOf(
  io: CommandIO,
  name: string,
  plan: StackPlan,
  hasSetUp: boolean,
): Promise<readonly string[]> {
  if (newCustodyOf(plan) === undefined) return [];
  const { firstSteps } = await import('./deploy/first-steps.js');
  // The deploy has succeeded, whatever happens here.
  return await firstSteps(io, name, plan, isNewLab(plan), hasSetUp).catch((error: unknown) => [
    `\nThe next steps cannot be shown: ${reasonOf(error)}`,
  ]);
}

function unapproved({ cwd }: CommandIO, approved: Review, review: Review, { dir, json }: StackPlan): string | null {
  const { configuration, variables = [] } = approved.approval ?? {};
  const root = findProjectDir(cwd);
  const digest = configuration && stackDigest(root, declarationOf(readStack({ root, dir })), toPlan(json), variables);
  const refusal = refusalOf(approved, review, digest);
  if (refusal === null) return null;
  return `QRT-REVIEW-NOT-APPROVED: ${refusal.join('\n')}\nNothing was applied. Review the new plan and have it approved.`;
}

async function configurationRefusal(io: CommandIO, { changes }: Review, plan: StackPlan): Promise<string | null> {
  if (!changes.some(({ type }) => type === 'vault_policy')) return null;
  const { configurationProblem } = await import('./deploy/configuration-check.js');
  const problem = await configurationProblem(io, plan);
  return problem && `${problem.code}: ${problem.message}\n${problem.fix}`;
}

function blockOf({ decision, findings }: Review): string | null {
  if (decision !== 'blocked') return null;
  const fix = findings.find(({ code }) => code === 'QRV-QUORUM-LOST')?.cure;
  return (
    'QRT-REVIEW-BLOCKED: the review blocks this plan, see above; nothing was applied\n' +
    (fix ?? 'Change the stack, or acknowledge the finding with its reason in review-acknowledgements.json.')
  );
}

/** Who approved this deploy, for the journal: what its caller says, and what was seen here. */
function approvalOf({ env }: CommandIO, review: Review | null, asked: boolean): string | undefined {
  const seen = review !== null ? `review ${review.fingerprint}` : asked ? `${who()} on the terminal` : undefined;
  return [approval(env), seen].filter((one) => one !== undefined).join('; ') || undefined;
}

async function apply(io: CommandIO, plan: StackPlan, quiet: boolean, approved?: string): Promise<Applied> {
  const view = await viewFor(io, quiet);
  let reported = false;
  return await applyPlan(
    plan,
    view,
    () => {
      if (!reported)
        io.note('\nTerraform was asked to stop. It finishes what it is doing and saves the state: wait for it.');
      reported = true;
    },
    approved,
  ).finally(() => view.close());
}

async function viewFor(io: CommandIO, quiet: boolean): Promise<ApplyView> {
  const { PhaseView } = await import('./deploy/views.js');
  return drawsLists(io) && !quiet && !isCi(io) ? new PhaseView(io.note) : new LinesView(io.note);
}

/** Posts the result to the pull request. If that fails, the error is printed and the deploy still counts as applied. */
async function postResult(review: Review, { succeeded, seconds, log, errors }: Applied): Promise<void> {
  try {
    const awaited = errors.map(awaitedBy).find(Boolean) ?? undefined;
    const result = { review, succeeded, awaited, duration: seconds, output: log };
    const posted = await postApplyResult(result, githubContext(process.env));
    const where = posted.reason ?? `pull request ${posted.pullRequest}: comment ${posted.comment}`;
    processIO.note(where);
  } catch (error) {
    printError(error);
  }
}

/**
 * Reads the approved review of an environment.
 *
 * @throws QuorateError `QRT-REVIEW-INPUT` when the file cannot be read, `QRT-REVIEW-FILE` when it is not a review of
 *   this environment
 */
function readApproved(file: string, environment: string): Review {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw new QuorateError(
      'QRT-REVIEW-INPUT',
      `cannot read ${file}: ${reasonOf(error)}`,
      'Specify the approved review.',
    );
  }
  const json = parseJson(text);
  if (!isReviewJson(json)) {
    throw new QuorateError(
      'QRT-REVIEW-FILE',
      `${file} is not a review`,
      `Create it with \`quorate review --stack ${environment} --out approved.json\` and have it approved.`,
    );
  }
  const review = toReview(json);
  const stack = review.plan.base && projectsOf(review)?.find(({ name }) => name === environment);
  if (stack) return stack.review;
  if (review.environment === environment) return review;
  throw new QuorateError(
    'QRT-REVIEW-FILE',
    `${file} is a review of ${review.environment ?? 'no environment'}, not of ${environment}`,
    'Specify the review that was approved for this environment.',
  );
}

/**
 * Plans and reviews a deploy, and locks the releases that are used for the first time. Not in CI, where nobody would
 * review or commit the lock, and not for a destroy.
 */
function reviewDeploy(
  name: string,
  options: ReportOptions,
  planning: PlanOptions & Pick<CommandIO, 'env'>,
): ReturnType<typeof reviewStack> {
  const review = () => reviewStack(name, options, planning);
  return isCi(planning) || planning.destroy ? review() : lockingReleases(planning, review);
}
