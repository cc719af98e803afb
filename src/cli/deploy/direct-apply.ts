// `cdktf` and Terraform apply a configuration stack without Quorate's review, so `exec` checks its plan first.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { findProjectDir } from '../../environment/index.js';
import { type CommandIO, interruptible } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import { configurationStackIn, configurationStacks } from '../../terraform/configuration-stacks.js';
import { showPlan } from '../../terraform/run.js';
import type { PlanOptions } from '../../terraform/stack-plan.js';
import { type SynthesisedStack, stackDir, synthesise } from '../../terraform/synthesis.js';
import type { Session } from '../login/session.js';

/** A pattern of `cdktf deploy` is assumed to select every stack. */
const GLOB = /[*?[{]/;
const TOOL = /^(cdkt[fn](-cli)?(@.+)?|terraform|tofu)$/;

type Context = Pick<Session, 'io' | 'name' | 'env'>;

/** The options of a command line that change its plan. */
type Planning = Pick<PlanOptions, 'destroy' | 'replace' | 'targets' | 'var' | 'varFile'>;

/** A command line that applies stacks: in a directory, or those that `cdktf` selects by its arguments. */
type DirectApply = { readonly planning: Planning } & (
  | { readonly terraform: string; readonly dir: string; readonly operands: readonly string[] }
  | { readonly stacks: readonly string[] }
);

/** Whether this command line runs `cdktf`, Terraform or OpenTofu in a way that {@link checkDirectApply} covers. */
export function isCheckable(words: readonly string[]): boolean {
  // `cdktf watch` applies later edits.
  return words.some((word) => TOOL.test(basename(word))) && !words.includes('watch');
}

/** What this command line applies; null unless it runs `deploy`, `apply` or `destroy` of `cdktf`, Terraform or OpenTofu. */
export function directApplyOf(words: readonly string[]): DirectApply | null {
  const at = words.findIndex((word) => TOOL.test(basename(word)));
  const [program, ...args] = at < 0 ? [] : words.slice(at);
  if (program === undefined || args.some((word) => /^--?(refresh-only|help)$/.test(word))) return null;
  const operands = args.filter((word) => !word.startsWith('-'));
  const isCdktf = basename(program).startsWith('cdkt');
  // Unlike Terraform, `cdktf` accepts options with a separate value before the command.
  const verb = operands.findIndex((word) => ['deploy', 'apply', 'destroy'].includes(word));
  if (isCdktf ? verb < 0 : verb !== 0) return null;
  const planning = {
    destroy: operands[verb] === 'destroy' || args.some((word) => /^--?destroy(=true)?$/.test(word)),
    replace: valuesOf('replace', args),
    targets: valuesOf('target', args),
    var: valuesOf('var', args),
    varFile: valuesOf('var-file', args),
  };
  if (isCdktf) return { stacks: operands.slice(verb + 1), planning };
  return { terraform: program, dir: valuesOf('chdir', args)[0] ?? '.', operands: operands.slice(1), planning };
}

/** Accepts one or two dashes, and the value after `=` or as the next word. */
function valuesOf(option: string, args: readonly string[]): string[] {
  const pattern = new RegExp(`^--?${option}(?:=(.*))?$`, 's');
  return args.flatMap((word, at) => {
    const match = pattern.exec(word);
    return match ? (match[1] ?? args[at + 1] ?? []) : [];
  });
}

/**
 * Plans the environment's configuration stacks that a command line applies, and checks them as a deploy does.
 *
 * @throws QuorateError `QRT-MOUNT-DELETED`, `QRT-SAMPLES`, `QRT-POLICY-EXISTS`, `QRT-POLICY-UNREADABLE`, and the errors
 *   of planning
 */
export async function checkDirectApply(context: Context, words: readonly string[]): Promise<void> {
  const apply = directApplyOf(words);
  if (apply === null) return;
  const env = 'terraform' in apply ? { ...context.env, TERRAFORM_BINARY_NAME: apply.terraform } : context.env;
  await interruptible(async (signal) => {
    for (const stack of await stacksOf(context, apply)) await checkStack({ ...context.io, env }, stack, apply);
    signal.throwIfAborted();
  });
}

async function stacksOf({ io, name, env }: Context, apply: DirectApply): Promise<readonly SynthesisedStack[]> {
  const stackIn = (dir: string) => {
    const configurationFile = join(dir, 'cdk.tf.json');
    if (!existsSync(configurationFile)) return [];
    const stack = configurationStackIn({ configurationFile });
    return stack?.environment === name ? [{ name: stack.name, dir, configurationFile }] : [];
  };
  if ('terraform' in apply) return stackIn(resolve(io.cwd, apply.dir));
  // `cdktf` prints the same notes again.
  await synthesise(io.cwd, name, { env, note: () => undefined });
  const root = findProjectDir(io.cwd);
  return configurationStacks(root)
    .filter((stack) => apply.stacks.some((word) => word === stack.name || GLOB.test(word)))
    .flatMap((stack) => stackIn(stackDir(root, stack.name)));
}

async function checkStack(io: CommandIO, stack: SynthesisedStack, apply: DirectApply): Promise<void> {
  io.note(`checking the mounts and policies of ${stack.name} …`);
  // Loaded only now: most commands under `exec` are clients, which should start at once.
  const { planIn } = await import('../../terraform/stack-plan.js');
  const { configurationProblem } = await import('./configuration-check.js');
  const { mountDeletionIn } = await import('./mount-deletion.js');
  const saved =
    'terraform' in apply ? apply.operands.map((word) => resolve(stack.dir, word)).findLast(isPlanFile) : null;
  const deletion = saved && mountDeletionIn(JSON.parse(await showPlan(saved, stack.dir, io.env)));
  if (deletion) throw deletion;
  // Terraform looks for variable files in the stack's directory.
  const plan = await planIn(stack, { ...apply.planning, env: io.env, cwd: 'terraform' in apply ? stack.dir : io.cwd });
  try {
    const problem = mountDeletionIn(plan.json) ?? (await configurationProblem(io, plan));
    if (problem) throw problem;
    if (plan.complaint !== null)
      throw new QuorateError('QRT-REVIEW-PLAN', plan.complaint, 'The command was not run. Fix the error above.');
  } finally {
    plan.dispose();
  }
}

/** A saved plan is a ZIP archive, unlike a file of variables. */
function isPlanFile(path: string): boolean {
  return (
    statSync(path, { throwIfNoEntry: false })?.isFile() === true &&
    readFileSync(path, 'latin1').startsWith('PK\x03\x04')
  );
}
