// Plans a stack without its state. Terraform applies the base revision to a provider that does nothing, and plans the head
// revision on the resulting state (decision 064).
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assetsDir } from '../../image/index.js';
import { assumedSchemaOf, type PlanDocument, type PlanError, parseJson, toPlan } from '../../review/index.js';
import { STAND_INS, type StandInType } from '../../schema/index.js';
import { planErrors } from '../diagnostics.js';
import { privateDir } from '../private-directory.js';
import { planningFailed, runTerraform, showPlan, terraformBinary } from '../run.js';
import { RunningProvider } from '../running-provider.js';
import { isAssigned, variableArguments } from '../variables.js';
import {
  isForeign,
  NO_RESOURCE,
  offlineConfiguration,
  RESERVED,
  type StackConfiguration,
  stackConfiguration,
  without,
} from './configuration.js';
import {
  CONFIGURATION_FILE,
  configurationDigest,
  configurationFilesIn,
  omittedDifferences,
  type Revision,
  readConfiguration,
} from './revision.js';
import { expressionsIn } from './templates.js';

/** What a deploy of the head revision would do to a healthy deploy of the base revision. */
export interface OfflinePlan {
  readonly plan: PlanDocument;
  /** Not masked. */
  readonly errors: readonly PlanError[];
  /** What differs between the revisions, and is not in the plan. */
  readonly omitted: readonly string[];
  /** Variables that have a placeholder for lack of a value. */
  readonly unassigned: readonly string[];
  /** Of the head revision's configuration. */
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
  const configurations = { before: readConfiguration(base.dir), after: readConfiguration(head.dir) };
  const known = { configurations, omitted: omittedDifferences(base, head), digest: configurationDigest(head) };
  const before = prepare(base, configurations.before, head.root, assignments);
  const after = prepare(head, configurations.after, head.root, assignments);
  if (haveSameInputs(before, after)) return { ...known, plan: EMPTY_PLAN, errors: [], unassigned: [] };
  const unassigned = Object.entries(configurations.after.variable)
    .filter(([, variable]) => !('default' in variable || variable['sensitive']))
    .map(([name]) => name)
    .filter((name) => !isAssigned(name, head.variableFiles, assignments));
  const { plan, errors } = await applyAndPlan(before, after);
  const omitted = [...new Set([...known.omitted, ...changedNonResources(plan)])];
  return { ...known, plan: asRealPlan(plan, before.stack, after.stack), errors, omitted, unassigned };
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
    const env = { ...defaultSettings(), CHECKPOINT_DISABLE: '1', ...reattach };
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
    return { plan: toPlan(parseJson(await showPlan(file, after.dir, terraformBinary(), env))), errors };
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
async function run({ dir, json, variables }: Prepared, args: readonly string[], env: Readonly<Record<string, string>>) {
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

function standInTypes(stacks: readonly StackConfiguration[]): Record<string, StandInType> {
  const blocks = stacks.flatMap(({ resource }) => Object.entries(resource)).filter(([type]) => isForeign(type));
  const sources = expressionsIn(stacks).join('\n');
  const types = [...new Set(blocks.map(([type]) => type))].map((type) => {
    const bodies = blocks.flatMap(([one, named]) => (one === type ? Object.values(named) : []));
    const names = [...new Set(bodies.flatMap((body) => Object.keys(without(body, RESERVED))))];
    const lifecycles = JSON.stringify(
      blocks.flatMap(([, named]) => Object.values(named).map((one) => one['lifecycle'])),
    );
    const ignored = JSON.stringify(bodies.map((body) => body['lifecycle'])).match(/(?<=[[,]")[a-z]\w*(?!\w*":)/g) ?? [];
    const computed = [...new Set(['id', ...ignored, ...attributesRead(type, `${sources}\n${lifecycles}`)])];
    const assumed = type.startsWith(NO_RESOURCE) ? { replacing: names, sensitive: [] } : assumedSchemaOf(type, names);
    return [type, { arguments: names, computed: computed.filter((name) => !RESERVED.includes(name)), ...assumed }];
  });
  return Object.fromEntries(types);
}

/** Where an expression passes a whole object on, any name after a dot may be one of its attributes. */
function attributesRead(type: string, sources: string): string[] {
  const reference = new RegExp(`(?<![\\w.-])${type}\\.[\\w-]+(?:\\[[^\\]]*\\])?(?:\\.([a-z][a-z0-9_]*))?`, 'g');
  const names = [...sources.matchAll(reference)].map(([, name]) => name);
  return names.every((name) => name !== undefined) ? names : (sources.match(/(?<=\.)[a-z][a-z0-9_]*/g) ?? []);
}

/** Data sources, modules and providers whose arguments differ. A new provider or ephemeral resource changes nothing. */
function changedNonResources({ resource_changes: changes }: PlanDocument): string[] {
  return (changes ?? []).flatMap(({ type, name, change: { actions } }) => {
    if (!type.startsWith(NO_RESOURCE) || actions.join() === 'no-op') return [];
    const kind = type.slice(NO_RESOURCE.length).replace('_', '.');
    const isHarmless = kind.startsWith('ephemeral') || (kind === 'provider' && actions.length === 1);
    return isHarmless ? [] : [`${kind}.${name}`];
  });
}

/** Without the stand-ins for what is no resource, the invented attributes, and the drift of the assumed refresh. */
function asRealPlan(plan: PlanDocument, base: StackConfiguration, head: StackConfiguration): PlanDocument {
  const resources = (plan.resource_changes ?? []).filter(({ type }) => !type.startsWith(NO_RESOURCE));
  const changes = resources.map((resource) => {
    const { type, name, previous_address, change } = resource;
    if (!isForeign(type)) return resource;
    const configured = (values: unknown, stack: StackConfiguration, label = name ?? '') => {
      if (typeof values !== 'object' || values === null) return values;
      const names = ['id', ...Object.keys(without(stack.resource[type]?.[label] ?? {}, RESERVED))];
      return Object.fromEntries(Object.entries(values).filter(([attribute]) => names.includes(attribute)));
    };
    const before = configured(change.before, base, previous_address?.split(/[.[]/)[1]);
    const [after, after_unknown] = [change.after, change.after_unknown].map((values) => configured(values, head));
    return { ...resource, provider_name: null, change: { ...change, before, after, after_unknown } };
  });
  return { ...plan, resource_changes: changes, resource_drift: [], planned_values: undefined };
}
