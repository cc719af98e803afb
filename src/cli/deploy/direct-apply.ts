// `cdktf` and Terraform apply a configuration stack without Quorate's review, so `exec` checks its plan first.
import { existsSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { findProjectDir } from '../../environment/index.js';
import { interruptible } from '../../lib/index.js';
import { hasCode, reasonOf } from '../../schema/index.js';
import { configurationStackOf, configurationStacks } from '../../terraform/configuration-stacks.js';
import { type SynthesisedStack, stackDir, synthesise } from '../../terraform/synthesis.js';
import type { Session } from '../login/session.js';

/** A pattern of `cdktf deploy` is assumed to select every stack. */
const GLOB = /[*?[{]/;

type Context = Pick<Session, 'io' | 'name' | 'env'>;

/** A command line that applies stacks: in a directory, or those that `cdktf` selects by its arguments. */
type DirectApply = { readonly terraform: string; readonly dir: string } | { readonly stacks: readonly string[] };

/** What this command line applies; null unless it runs `cdktf deploy`, `terraform apply` or `tofu apply`. */
export function directApplyOf(words: readonly string[]): DirectApply | null {
  const at = words.findIndex((word) => /^(cdkt[fn](-cli)?(@.+)?|terraform|tofu)$/.test(basename(word)));
  const [program, ...args] = at < 0 ? [] : words.slice(at);
  if (program === undefined || args.some((word) => /^--?(destroy|refresh-only|help)$/.test(word))) return null;
  const operands = args.filter((word) => !word.startsWith('-'));
  if (basename(program).startsWith('cdkt')) {
    // Unlike Terraform, it accepts options with a separate value before the command.
    const verb = operands.findIndex((word) => word === 'deploy' || word === 'apply');
    return verb < 0 ? null : { stacks: operands.slice(verb + 1) };
  }
  if (operands[0] !== 'apply') return null;
  return { terraform: program, dir: args.find((word) => word.startsWith('-chdir='))?.replace('-chdir=', '') ?? '.' };
}

/**
 * Plans the environment's configuration stacks that a command line applies, and checks them as a deploy does. A plan that
 * fails only causes a warning, because the command may have the variables that it lacks.
 *
 * @throws QuorateError `QRT-SAMPLES`, `QRT-POLICY-EXISTS`, `QRT-POLICY-UNREADABLE`
 */
export async function checkDirectApply(context: Context, words: readonly string[]): Promise<void> {
  const apply = directApplyOf(words);
  if (apply === null) return;
  const before = process.env;
  process.env = { ...context.env, ...('terraform' in apply && { TERRAFORM_BINARY_NAME: apply.terraform }) };
  await interruptible(async (signal) => {
    try {
      for (const stack of await stacksOf(context, apply)) await checkStack(context, stack);
    } catch (error) {
      if (signal.aborted || hasCode(error, 'QRT-SAMPLES', 'QRT-POLICY-EXISTS', 'QRT-POLICY-UNREADABLE')) throw error;
      context.io.note(`Warning: cannot check whether this command overwrites an existing policy: ${reasonOf(error)}`);
    } finally {
      process.env = before;
    }
    signal.throwIfAborted();
  });
}

async function stacksOf({ io, name }: Context, apply: DirectApply): Promise<readonly SynthesisedStack[]> {
  const stackIn = (dir: string) => {
    const configurationFile = join(dir, 'cdk.tf.json');
    if (!existsSync(configurationFile)) return [];
    const stack = configurationStackOf(JSON.parse(readFileSync(configurationFile, 'utf8')));
    return stack?.environment === name ? [{ name: stack.name, dir, configurationFile }] : [];
  };
  if ('terraform' in apply) return stackIn(resolve(io.cwd, apply.dir));
  // `cdktf` prints the same notes again.
  await synthesise(io.cwd, name, { note: () => undefined });
  const root = findProjectDir(io.cwd);
  return configurationStacks(root)
    .filter((stack) => apply.stacks.some((word) => word === stack.name || GLOB.test(word)))
    .flatMap((stack) => stackIn(stackDir(root, stack.name)));
}

async function checkStack({ io, env }: Context, stack: SynthesisedStack): Promise<void> {
  io.note(`checking the policies of ${stack.name} …`);
  // Loaded only now: most commands under `exec` are clients, which should start at once.
  const { planIn } = await import('../../terraform/stack-plan.js');
  const { configurationProblem } = await import('./configuration-check.js');
  const plan = await planIn(stack, { cwd: io.cwd });
  try {
    const problem = await configurationProblem({ ...io, env }, plan);
    if (problem) throw problem;
    if (plan.complaint !== null) throw new Error(plan.complaint);
  } finally {
    plan.dispose();
  }
}
