import { Command, Option } from 'commander';
import {
  type AcquireOptions,
  isLockedRelease,
  PROJECT_LOCK,
  recordInProject,
  releaseName,
  type StackReleases,
} from '../engine/index.js';
import { environmentOf, findProjectDir, notDeployed, originalName, validName } from '../environment/index.js';
import { type CommandIO, locationName, processIO, wrap } from '../lib/index.js';
import { readStatus } from '../operations/status/status.js';
import { type Review, render } from '../review/index.js';
import { deployCommand, type EngineRelease, QuorateError } from '../schema/index.js';
import { hasStacks, synthesise } from '../terraform/synthesis.js';
import { lockingReleases, lockRelease, nowLocked } from './engine/lock.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';
import { detailsOption } from './review-options.js';
import { reviewStack } from './review-run.js';
import { chooseRelease } from './upgrade/choose.js';
import { editStack } from './upgrade/edit-stack.js';
import { writeUpgradeWorkflow } from './upgrade/workflow.js';

const MANUAL = 3;
const BLOCKED = 4;

interface Options {
  readonly to?: string;
  readonly base: boolean;
  readonly workflow: boolean;
  readonly review: boolean;
  readonly json: boolean;
  readonly details: boolean;
}

/** What became of the stack. It is also the output of `--json`. */
interface Outcome {
  readonly environment: string;
  readonly from: string;
  readonly to: string;
  /** `current`: it specifies that release already. `manual`: the user has to change it. */
  readonly result: 'current' | 'changed' | 'manual';
  /** File and line of the version, where they are known. */
  readonly place: string | null;
  /** What the user has to change, and why. */
  readonly manual: string | null;
  /** The day to which the base system was moved; left out if it was not. */
  readonly base?: string;
}

/** `quorate upgrade ENV`: prepares an upgrade of the engine in the project's files. It changes no cluster. */
export function upgradeCommand(io: CommandIO = processIO): Command {
  const command = new Command('upgrade')
    .description(
      `change only files: put the newest safe patch release into the stack and ${PROJECT_LOCK}, and show the review; a deploy applies it`,
    )
    .argument('<environment>', 'stack of the project, for example lab')
    .option('--to <release>', 'this release instead, for example 2.7.3 or openbao@2.7.3')
    .option('--base', "also take the operating system's security updates, which replaces the machines", false)
    .addOption(
      new Option('--workflow', 'only write a GitHub workflow that does this daily, as a pull request').conflicts('to'),
    )
    .option('--no-review', 'do not plan, which needs access to state and cluster')
    .addOption(detailsOption())
    .option('--json', 'print the result as JSON', false)
    .action((name: string, options: Options) => runCommand(io, EXIT.failed, () => upgrade(io, name, options)));
  return withExitCodes(command, {
    0: 'the stack specifies the release',
    1: 'failed',
    [MANUAL]: 'the release is locked, and you have to change the stack',
    [BLOCKED]: 'the stack specifies the release, and the review blocks its plan',
  });
}

async function upgrade(io: CommandIO, name: string, options: Options): Promise<number> {
  const { json, details, review: reviews } = options;
  io.note(`This changes only files. The cluster changes with \`${deployCommand(name)}\`.`);
  if (options.workflow) {
    const { stack } = await readStack(io, name);
    if (options.base) assertHasBase(stack);
    const file = writeUpgradeWorkflow(findProjectDir(io.cwd), validName(name), stack.hasBase === true);
    io.print(
      json ? JSON.stringify({ environment: name, file }, null, 2) : `wrote ${file}; it needs the secret UPGRADE_TOKEN`,
    );
    return EXIT.done;
  }
  const isStack = hasStacks(io.cwd);
  const outcome = await (isStack ? upgradeStack : upgradeHcl)(io, name, options);
  if (!json) io.print(describe(outcome));
  if (!json && outcome.base) io.print(`${name}: base system of ${outcome.base}, changed in ${PROJECT_LOCK}`);
  const review = reviews && isStack && outcome.result !== 'manual' ? await reviewOf(io, name) : null;
  const decision = review?.decision ?? null;
  if (json) io.print(JSON.stringify({ ...outcome, decision }, null, 2));
  else if (review) {
    const colour = io.interactive && !io.env['NO_COLOR'];
    io.print(wrap((await render(review, 'terminal', { colour, details })).trimEnd(), io.columns));
  }
  if (outcome.result === 'manual') return MANUAL;
  if (decision === 'blocked') return BLOCKED;
  if (!json && (review ? decision !== 'nothing' : outcome.result === 'changed'))
    io.print(`\nNothing was applied. Run \`${deployCommand(name)}\`, or open a pull request with the changed files.`);
  return EXIT.done;
}

async function readStack(io: CommandIO, environment: string) {
  const root = findProjectDir(io.cwd);
  const synthesize = () =>
    lockingReleases(io, async () => (await synthesise(root, environment, { note: () => undefined })).releases ?? []);
  io.note(`reading the stack ${environment} …`);
  const stacks = await synthesize();
  const stack = stacks.find((one) => originalName(root, one.stack) === originalName(root, environment));
  if (stack === undefined) {
    throw new QuorateError('QRT-UPGRADE', `the stack ${environment} has no HaCluster`, 'Specify a stack that has one.');
  }
  return { root, stack, stacks, synthesize };
}

function assertHasBase({ stack, hasBase }: StackReleases): void {
  if (hasBase) return;
  throw new QuorateError(
    'QRT-UPGRADE',
    `Quorate does not install the operating system of ${stack}`,
    `Patch existing servers with \`quorate reboot ${stack} --run COMMAND\`. For an image of your own, specify a newer one in the stack.`,
  );
}

async function upgradeStack(io: CommandIO, environment: string, { to, base }: Options): Promise<Outcome> {
  const read = await readStack(io, environment);
  if (base) assertHasBase(read.stack);
  const outcome = await upgradeEngine(io, environment, read, to);
  const today = new Date().toISOString().slice(0, 10);
  if (!base || !(await recordInProject(read.root, { bases: { [originalName(read.root, environment)]: today } })))
    return outcome;
  return { ...outcome, base: today, result: outcome.result === 'manual' ? 'manual' : 'changed' };
}

async function upgradeEngine(
  io: CommandIO,
  environment: string,
  { root, stack, stacks, synthesize }: Awaited<ReturnType<typeof readStack>>,
  asked: string | undefined,
): Promise<Outcome> {
  const target = await chooseRelease(io, { environment, current: stack.engine, asked });
  const current = outcomeOf(environment, stack.engine, target);
  if (current.from === current.to) return current;
  await lock(io, target, { architecture: stack.architecture, system: stack.system });
  const edit = await editStack({ root, stack, stacks, target, synthesize });
  const location = edit.location && locationName(edit.location, root);
  if (edit.obstacle === null) return { ...current, result: 'changed', place: location };
  const change = `Specify Engine.${target.name}('${target.version}') in ${location ?? 'the stack'}`;
  const manual = `The stack was not changed: ${edit.obstacle}.\n${change}, then run \`${deployCommand(environment)}\`.`;
  return { ...current, result: 'manual', place: location, manual };
}

/** A configuration in HCL has no program to ask, so the cluster tells the current release. */
async function upgradeHcl(io: CommandIO, name: string, { to: asked, base }: Options): Promise<Outcome> {
  if (base)
    throw new QuorateError(
      'QRT-UPGRADE',
      '--base needs a stack',
      "In HCL, set `updated` of quorate_image to today's date.",
    );
  const environment = environmentOf(io.cwd, name);
  const engine = (await readStatus(environment))?.engine;
  if (!engine) throw notDeployed(environment);
  const target = await chooseRelease(io, { environment: name, current: engine, asked });
  const current = outcomeOf(name, engine, target);
  if (current.from === current.to) return current;
  await lock(io, target);
  const manual = `Set name = "${target.name}" and version = "${target.version}" in \`engine\` of quorate_image and quorate_cluster, then plan and apply.`;
  return { ...current, result: 'manual', manual };
}

function outcomeOf(environment: string, from: EngineRelease, to: EngineRelease): Outcome {
  return { environment, from: releaseName(from), to: releaseName(to), result: 'current', place: null, manual: null };
}

/** A release that is locked already needs no network. */
async function lock(
  { cwd, env, note }: CommandIO,
  release: EngineRelease,
  machines: Pick<AcquireOptions, 'architecture' | 'system'> = {},
): Promise<void> {
  const options = { projectDir: findProjectDir(cwd), env, ...machines };
  if (isLockedRelease(release, options)) return;
  await lockRelease(releaseName(release), options, note);
  note(nowLocked(releaseName(release)));
}

async function reviewOf(io: CommandIO, name: string): Promise<Review> {
  const { plan, review } = await reviewStack(name, { securityOnly: false, fail: false, verbose: false }, io);
  plan.dispose();
  if (plan.complaint === null || review.decision === 'blocked') return review;
  throw new QuorateError(
    'QRT-REVIEW-PLAN',
    `planning ${name} failed, see above`,
    `The stack keeps its new version. Fix the error, then run \`npx quorate diff ${name}\`.`,
  );
}

function describe({ environment, from, to, place, manual }: Outcome): string {
  if (from === to) return `${environment} specifies ${to} already`;
  return `${environment}: ${from} → ${to}${manual === null ? `, changed in ${place}` : `\n${manual}`}`;
}
