import { existsSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { Command, Option } from 'commander';
import { forJobLog, processIO, shellWord } from '../lib/index.js';
import {
  approverOf,
  copyable,
  type Format,
  githubContext,
  gitlabContext,
  joinReviews,
  postReview,
  projectsOf,
  type RenderOptions,
  type Review,
  render,
  renderOptionsFor,
  setOutputs,
  writeArtifact,
  writeReport,
} from '../review/index.js';
import { QuorateError } from '../schema/index.js';
import { type InputPlan, isPiped, readInput, trustIn } from './review-input.js';
import { approvalKeyOfVariable } from './review-key.js';
import {
  addReportOptions,
  collectOutput,
  formatOption,
  type OutputFile,
  pullRequestNumber,
  type ReportOptions,
} from './review-options.js';
import { applyCommand } from './review-plan-file.js';
import { reviewSource, reviewStack } from './review-run.js';

/** A plan with the file that it comes from, as the user named it. */
export interface NamedPlan extends InputPlan {
  readonly file: string;
}

interface Options extends ReportOptions {
  readonly stack?: string;
  readonly against?: string;
  readonly environment?: string;
  readonly format: Format;
  readonly out: readonly OutputFile[];
  readonly fingerprint: boolean;
  readonly refreshed: boolean;
  readonly config?: string;
  readonly post?: 'github' | 'gitlab';
  readonly pullRequest?: number;
  readonly reportUrl?: string;
  readonly artifact: string;
}

const HELP = `
PLAN is the output of \`terraform show -json\`, a plan file, a review written with --format json, or - for standard input.
Several plans get one report and one verdict, the most severe.

With --against, no credential, store or state is needed. The review assumes that the revision is deployed and healthy,
and also covers the environment's configuration stacks.

Exit codes: 0 nothing to do, 2 changes, 3 needs approval or cannot tell, 4 blocked, 1 the review itself failed.`;

/** `quorate review PLAN`, `quorate review --stack ENV`: what a plan does, and whether it may be applied. */
export function reviewCommand(): Command {
  const command = new Command('review')
    .argument('[plan...]', 'plans as JSON, plan files, or - (default: what is piped in)')
    .option('--stack <env>', 'plan this stack of the project first')
    .addOption(
      new Option(
        '--against <revision>',
        'with --stack: compare with this git revision, without access to the cluster',
      ).conflicts(['config', 'baseConfig']),
    )
    .option('--environment <name>', 'name of the environment in reports (default: from the plan)')
    .addOption(formatOption())
    .option(
      '--out <file>',
      'also write a report to this file; .md .html .json .sarif .txt set its format',
      collectOutput,
      [],
    )
    .option('--fingerprint', "print only the fingerprint of the plan's changes", false)
    .option('--no-refreshed', 'the plan was made with -refresh=false')
    .option('--config <file>', 'cdk.tf.json that the plan was made from (known with --stack)');
  return addReportOptions(command)
    .addOption(
      new Option('--post <where>', 'keep one comment in the pull request up to date').choices(['github', 'gitlab']),
    )
    .option('--pull-request <number>', 'pull request to post to (default: from the event)', pullRequestNumber)
    .option('--report-url <url>', 'address of the whole report (default: the page of the workflow run)')
    .option('--artifact <dir>', 'directory for the comment when the job may not post it', 'quorate-review')
    .addHelpText('after', HELP)
    .action(async (plans: string[], options: Options) => {
      process.exitCode = await run(plansOf(plans, options), options);
    });
}

/** The plans named on the command line; `-` when none is named and something is piped in. */
function plansOf(plans: readonly string[], { stack }: Options): readonly string[] {
  return plans.length === 0 && stack === undefined && isPiped() ? ['-'] : plans;
}

async function run(plans: readonly string[], options: Options): Promise<number> {
  const { review, commands } = await reviewOf(plans, options);
  const next = copyable(commands);
  const report = renderOptionsFor({ ...options, next });
  for (const { path, format } of options.out) await writeReport(review, format, path, report);
  if (options.fingerprint) process.stdout.write(`${review.fingerprint}\n`);
  else {
    const colour = options.format === 'terminal' && process.stdout.isTTY === true && !process.env['NO_COLOR'];
    process.stdout.write(forJobLog(await render(review, options.format, { ...report, colour })));
  }
  if (options.post !== undefined) await postTo(review, options, next);
  return review.exit_code;
}

/** A review, and the commands that apply what it is about. */
interface Reviewed {
  readonly review: Review;
  readonly commands: readonly string[];
}

async function reviewOf(plans: readonly string[], options: Options): Promise<Reviewed> {
  if (options.against !== undefined && options.stack === undefined) {
    const fix = 'For example: quorate review --stack prod --against origin/main';
    throw new QuorateError('QRT-REVIEW-INPUT', '--against needs --stack', fix);
  }
  if ((plans.length === 0) === (options.stack === undefined)) {
    throw new QuorateError(
      'QRT-REVIEW-INPUT',
      plans.length === 0 ? 'there is nothing to review' : 'a plan and --stack were both given',
      'Specify either plans (`quorate review plan.json`) or a stack (`quorate review --stack lab`).',
    );
  }
  if (options.stack !== undefined && options.against !== undefined) {
    const { reviewOffline } = await import('./review/offline.js');
    const { review, stacks } = await reviewOffline(processIO, options.stack, options.against, options);
    const commands = stacks
      .filter((stack) => isApplicable(review) && isApplicable(stack.review))
      .map(
        ({ name, configures }) => `${configures ? `quorate exec ${configures} -- ` : ''}${deployLine(name, options)}`,
      );
    return { review, commands };
  }
  if (options.stack !== undefined) {
    const isOnScreen = processIO.interactive && options.format === 'terminal' && !options.fingerprint;
    const { plan, review } = await reviewStack(options.stack, options, processIO, isOnScreen);
    plan.dispose();
    return { review, commands: isApplicable(review) ? [deployLine(options.stack, options)] : [] };
  }
  const found: NamedPlan[] = [];
  for (const file of plans) {
    for (const plan of await readInput(file, trustIn(file, process.env))) found.push({ ...plan, file });
  }
  const [only, ...others] = found;
  if (only === undefined || others.length > 0) return reviewAll(found, options);
  const review = reviewPlanOf(only, options.environment, options);
  return { review, commands: isApplicable(review) && only.apply !== undefined ? [only.apply] : [] };
}

/** The command that deploys a stack as it was reviewed. It shows no value of a variable. */
function deployLine(stack: string, { out, varFile = [], var: assignments = [] }: Options): string {
  const approved = out.find(({ format }) => format === 'json');
  return [
    `quorate deploy ${stack}`,
    ...(approved ? [`--approved ${shellWord(approved.path)}`] : []),
    ...varFile.map((file) => `--var-file ${shellWord(file)}`),
    ...assignments.map((assignment) => `--var ${assignment.split('=', 1)[0]}=VALUE`),
  ].join(' ');
}

/** One review of several plans, with one verdict. */
function reviewAll(plans: readonly NamedPlan[], options: Options): Reviewed {
  const projects: { name: string; review: Review }[] = [];
  const commands: string[] = [];
  for (const [index, name] of projectNames(plans).entries()) {
    const plan = plans[index];
    if (plan === undefined) continue;
    const review = reviewPlanOf(plan, name, options);
    projects.push(...(projectsOf(review) ?? [{ name: review.environment ?? name, review }]));
    const isAlone = plans.filter(({ file }) => file === plan.file).length === 1;
    const command = isApplicable(review) ? commandFor(plan, isAlone) : undefined;
    if (command !== undefined) commands.push(command);
  }
  return { review: joinReviews(projects, options.environment), commands };
}

function reviewPlanOf(plan: NamedPlan, environment: string | undefined, options: Options): Review {
  const source = {
    json: plan.json,
    environment,
    approvalKey: approvalKeyOfVariable(),
    configurationFile: options.config ?? configurationOf(plan.file, environment),
  };
  return reviewSource(options.refreshed ? source : { ...source, refreshed: false }, options);
}

function isApplicable({ decision }: Review): boolean {
  return decision === 'changes' || decision === 'approval';
}

/** The configuration beside the plan, else that of the stack with the environment's name. */
function configurationOf(plan: string, environment: string | undefined): string | undefined {
  const beside = plan === '-' ? [] : [join(dirname(plan), SYNTHESISED)];
  const ofStack = environment === undefined ? [] : [join('cdktf.out/stacks', environment, SYNTHESISED)];
  return [...beside, ...ofStack].find((file) => existsSync(file));
}

const SYNTHESISED = 'cdk.tf.json';

/**
 * Posts a review to the pull request of this job, and prints whether that worked.
 *
 * A job without write permission (a pull request from a fork) writes an artifact instead and does not fail.
 */
async function postTo(review: Review, options: Options, next: RenderOptions['next']): Promise<void> {
  const { post: host, pullRequest, reportUrl: fullReport, artifact } = options;
  const context = host === 'gitlab' ? gitlabContext(process.env) : githubContext(process.env);
  const result = await postReview(review, context, { pullRequest, fullReport, next });
  const posted = result.reason === null;
  if (posted)
    processIO.note(`${host === 'gitlab' ? 'merge' : 'pull'} request ${result.pullRequest}: comment ${result.comment}`);
  else {
    const files = await writeArtifact(review, artifact);
    processIO.note(`not posted, ${result.reason}; written instead: ${files.join(', ')}`);
  }
  const approver = host === 'github' && review.exit_code === 3 ? await approverOf(context) : undefined;
  if (approver !== undefined) processIO.note(`${approver} has approved this commit`);
  setOutputs(context, {
    approved_by: approver ?? '',
    decision: review.decision,
    exit_code: String(review.exit_code),
    fingerprint: review.fingerprint,
    headline: review.headline,
    comment: result.comment,
    posted: String(posted),
    artifact: posted ? '' : artifact,
  });
}

/** Names of several projects: what an input calls them, else the part of their paths in which they differ. */
function projectNames(plans: readonly NamedPlan[]): string[] {
  const files = new Set(plans.map(({ file }) => file));
  const paths = plans.map(({ file, project }) =>
    [...(files.size > 1 ? [file] : []), ...(project === null ? [] : [project])].join('/').split('/'),
  );
  const shortest = Math.min(...paths.map((path) => path.length)) - 1;
  const isCommon = (index: number) => paths.every((path) => path.at(index) === paths[0]?.at(index));
  let [start, end] = [0, 0];
  while (start < shortest && isCommon(start)) start += 1;
  while (start + end < shortest && isCommon(-1 - end)) end += 1;
  return paths.map((path, index) => {
    const own = path.slice(start, path.length - end).join('/');
    return (extname(own) === '.json' ? own.slice(0, -'.json'.length) : own) || `plan ${index + 1}`;
  });
}

/**
 * The command that applies a plan. Of a plan as JSON only the directory is known, and not the name of its plan file; of one
 * among several in a file, not even that.
 */
function commandFor({ apply, file }: NamedPlan, isAlone: boolean): string | undefined {
  if (apply !== undefined) return apply;
  const dir = dirname(file);
  return file === '-' || !isAlone ? undefined : applyCommand('terraform', dir, join(dir, 'PLANFILE'));
}
