// Plans a stack without its state. Terraform applies the base revision to a provider that does nothing, and plans the head
// revision on the resulting state (decision 064).
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assetsDir } from '../../image/index.js';
import { type PlanDocument, type PlanError, parseJson, toPlan } from '../../review/index.js';
import { STAND_INS } from '../../schema/index.js';
import { planErrors } from '../diagnostics.js';
import { privateDir } from '../private-directory.js';
import { planningFailed, runTerraform, showPlan, terraformBinary } from '../run.js';
import { RunningProvider } from '../running-provider.js';
import { isAssigned, variableArguments } from '../variables.js';
import { offlineConfiguration, type StackConfiguration, stackConfiguration, without } from './configuration.js';
import { declarationOf, stackDigest } from './digest.js';
import { withOtherStacks } from './other-stacks.js';
import { CONFIGURATION_FILE, configurationFilesIn, omittedDifferences, type Revision, readStack } from './revision.js';
import { asRealPlan, changedNonResources, standInTypes } from './stand-ins.js';

/** What a deploy of the head revision would do to a healthy deploy of the base revision. */
export interface OfflinePlan {
  readonly plan: PlanDocument;
  /** Not masked. */
  readonly errors: readonly PlanError[];
  /** What differs between the revisions, and is not in the plan. */
  readonly omitted: readonly string[];
  /** Variables that have a placeholder for lack of a value. */
  readonly unassigned: readonly string[];
  /** The variables whose values the digest covers. */
  readonly variables: readonly string[];
  /** Of the head revision. */
  readonly digest: string;
  readonly configurations: { readonly before: unknown; readonly after: unknown };
}

/** A revision with the configuration that Terraform gets. */
interface Prepared extends Revision {
  readonly json: string;
  readonly stack: StackConfiguration;
  readonly variables: readonly string[];
}

const EMPTY_PLAN: PlanDocument = { format_version: '1.2', resource_changes: [] };
const STATE = 'terraform.tfstate';

/**
 * @param assignments `NAME=VALUE`, for both revisions
 * @throws QuorateError `QRT-TERRAFORM`, or `QRT-REVIEW-PLAN` after an interruption
 */
export async function planOffline(
  base: Revision,
  head: Revision,
  assignments: readonly string[] = [],
): Promise<OfflinePlan> {
  const [older, newer] = [readStack(base), readStack(head)];
  const [omitted, declaration] = [omittedDifferences(older, newer), declarationOf(newer)];
  const before = prepare(base, withOtherStacks(older), head.root, assignments);
  const after = prepare(head, withOtherStacks(newer), head.root, assignments);
  const isUnchanged = haveSameInputs(before, after);
  const { plan, errors } = isUnchanged ? { plan: EMPTY_PLAN, errors: [] } : await applyAndPlan(before, after);
  const visible = Object.entries(isUnchanged ? {} : newer.stack.variable).filter(([, { sensitive }]) => !sensitive);
  const unassigned = visible
    .filter(([name, variable]) => !('default' in variable || isAssigned(name, head.variableFiles, assignments)))
    .map(([name]) => name);
  // A plan has no ephemeral value, and `quorate exec` sets Quorate's own variables.
  const variables = visible
    .filter(([name, { ephemeral }]) => !(ephemeral || name.startsWith('quorate_') || unassigned.includes(name)))
    .map(([name]) => name);
  return {
    plan: asRealPlan(plan, before.stack, after.stack),
    errors,
    omitted: [...new Set([...omitted, ...changedNonResources(plan)])],
    unassigned,
    variables,
    digest: stackDigest(head.root, declaration, plan, variables),
    configurations: { before: older.stack, after: newer.stack },
  };
}

/** @param root replaces the revision's own directory in paths, so that they do not differ */
function prepare(
  revision: Revision,
  original: StackConfiguration,
  root: string,
  assignments: readonly string[],
): Prepared {
  // Without this local, Terraform runs without `quorate store exec`.
  const local = { ...original, locals: without(original.locals, ['quorate_shared_state']) };
  const offline = offlineConfiguration(local, revision.root, (text) => text.replaceAll(revision.root, () => root));
  const declared = assignments.filter((one) => Object.hasOwn(original.variable, one.split('=', 1)[0] ?? ''));
  const variables = variableArguments(revision.variableFiles, declared);
  return { ...revision, json: JSON.stringify(offline), stack: stackConfiguration.parse(offline), variables };
}

function haveSameInputs(before: Prepared, after: Prepared): boolean {
  const inputsOf = ({ stack, variableFiles }: Prepared) =>
    JSON.stringify([without(stack, ['provider']), variableFiles.map((file) => readFileSync(file, 'utf8'))]);
  return inputsOf(before) === inputsOf(after) && !/file\w*\(/.test(after.json);
}

async function applyAndPlan(before: Prepared, after: Prepared): Promise<Pick<OfflinePlan, 'plan' | 'errors'>> {
  const scratch = privateDir('offline');
  const provider = new RunningProvider();
  try {
    const [types, file] = [join(scratch.path, 'stand-ins.json'), join(scratch.path, 'plan')];
    writeFileSync(types, JSON.stringify(standInTypes([before.stack, after.stack])));
    const reattach = await provider.startScript(join(assetsDir(), 'provider.mjs'), { [STAND_INS]: types });
    const env = { ...process.env, ...defaultSettings(), CHECKPOINT_DISABLE: '1', ...reattach };
    const failure = await run(before, ['apply', '-auto-approve'], env);
    const inBase = failure.map(({ summary, detail }) => ({
      summary: `the base cannot be deployed: ${summary}`,
      detail,
    }));
    if (inBase.length > 0) return { plan: { ...EMPTY_PLAN, errored: true }, errors: inBase };
    mkdirSync(after.dir, { recursive: true });
    writeFileSync(join(after.dir, STATE), readFileSync(join(before.dir, STATE)));
    const errors = await run(after, ['plan', `-out=${file}`], env);
    if (!existsSync(file)) return { plan: { ...EMPTY_PLAN, errored: true }, errors };
    return { plan: toPlan(parseJson(await showPlan(file, after.dir, env))), errors };
  } finally {
    await provider.end();
    scratch.remove();
  }
}

/** The user's own settings could name a real state, or leave a part of the stack out. */
function defaultSettings(): Record<string, string> {
  const names = Object.keys(process.env).filter((name) => /^TF_(?:CLI_ARGS|DATA_DIR|WORKSPACE|ENCRYPTION)/.test(name));
  return Object.fromEntries(names.map((name) => [name, '']));
}

/** Runs Terraform on the offline configuration alone, and returns its errors. */
async function run({ dir, json, variables }: Prepared, args: readonly string[], env: NodeJS.ProcessEnv) {
  mkdirSync(dir, { recursive: true });
  for (const name of [...configurationFilesIn(dir), '.terraform.lock.hcl']) rmSync(join(dir, name), { force: true });
  writeFileSync(join(dir, CONFIGURATION_FILE), json);
  const words = [...args, '-input=false', '-no-color', ...variables];
  const { succeeded, interrupted, output } = await runTerraform(words, { dir, env });
  if (interrupted) throw planningFailed('the review was interrupted', '', 'Nothing was changed.');
  const errors = succeeded ? [] : planErrors(output);
  if (!succeeded && errors.length === 0) throw planningFailed(`${terraformBinary()} failed`, output);
  return errors;
}
