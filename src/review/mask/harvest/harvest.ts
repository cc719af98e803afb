import { type PlanDocument, type PlannedChange, type ResourceChange, resourcesIn } from '../../plan/format.js';
import { field, isRecord, listField, stringField } from '../../value/json.js';
import { Masker } from '../masker.js';
import { Collector } from './collector.js';
import { harvestMarked, harvestNamed } from './named.js';
import { setOrdinaryWordsApart } from './ordinary.js';

/**
 * A masker that knows every secret of the plan, collected from all places where a plan holds values.
 *
 * Terraform writes each object up to four times: before and after the change, in the planned values and in the prior
 * state. An object that stays as it is, as most do, is searched once; the marks of all four count.
 */
export function maskerOf(plan: PlanDocument): Masker {
  const found = new Collector();
  harvestVariables(plan, found);
  const changes = plan.resource_changes ?? [];
  for (const change of changes) harvestResource(change, found);
  const present = changes.filter(({ change, deposed }) => isRecord(change.before) && !deposed);
  const known = new Set(present.map(({ address }) => address));
  for (const values of [plan.planned_values, field(plan.prior_state, 'values')]) {
    harvestOutputs(values, found);
    harvestObjects(resourcesIn(values), known, found);
  }
  for (const change of plan.resource_drift ?? []) harvestResource(change, found);
  for (const deferred of plan.deferred_changes ?? []) harvestResource(deferred.resource_change, found);
  for (const output of Object.values(plan.output_changes ?? {})) harvestChange(output, found);
  for (const action of plan.action_invocations ?? []) {
    found.addMarked(action.config_values, action.config_sensitive);
    harvestNamed(action.type ?? '', action.config_values, found);
  }
  setOrdinaryWordsApart(found, plan);
  return new Masker(found.secrets, found.whole, plan.timestamp ?? null);
}

function harvestResource({ type, change }: ResourceChange, into: Collector): void {
  harvestMarked(type, change.before, change.before_sensitive, into);
  harvestMarked(type, change.after, change.after_sensitive, into);
  harvestNamed(type, change.after, into);
  const isSame = change.actions.length === 1 && change.actions[0] === 'no-op';
  if (!isSame) harvestNamed(type, change.before, into);
}

function harvestChange(change: PlannedChange, into: Collector): void {
  into.addMarked(change.before, change.before_sensitive);
  into.addMarked(change.after, change.after_sensitive);
}

/** Secret outputs of the planned values or of the prior state. */
function harvestOutputs(values: unknown, into: Collector): void {
  const outputs = field(values, 'outputs');
  if (!isRecord(outputs)) return;
  for (const output of Object.values(outputs)) {
    if (field(output, 'sensitive') === true) into.add(field(output, 'value'));
  }
}

/**
 * Harvests the objects of a state. Only the marks count of those whose values are known from their changes. An object
 * that was replaced and is still to be deleted has the address of its successor, but other values.
 */
function harvestObjects(resources: readonly unknown[], known: ReadonlySet<string>, into: Collector): void {
  for (const resource of resources) {
    const type = stringField(resource, 'type') ?? '';
    const values = field(resource, 'values');
    harvestMarked(type, values, field(resource, 'sensitive_values'), into);
    const isKnown = known.has(stringField(resource, 'address') ?? '') && !stringField(resource, 'deposed_key');
    if (!isKnown) harvestNamed(type, values, into);
  }
}

/**
 * Collects the values of variables that are declared sensitive.
 *
 * The plan's list of variables does not say which are sensitive, but the declarations in the configuration do. A
 * sensitive variable of a module gets its value from a literal or from variables of the caller; those variables then
 * count as sensitive, too.
 */
function harvestVariables(plan: PlanDocument, into: Collector): void {
  const root = field(plan.configuration, 'root_module');
  const sensitive = new Set<string>();
  harvestCalls(root, sensitive, into);
  for (const name of sensitive) into.add(field(field(plan.variables, name), 'value'), true);
}

/** Adds literals to `into`, and the names of this module's variables that hold a secret to `sensitive`. */
function harvestCalls(module: unknown, sensitive: Set<string>, into: Collector): void {
  const variables = field(module, 'variables');
  if (isRecord(variables)) {
    for (const name of Object.keys(variables)) {
      if (field(variables[name], 'sensitive') !== true) continue;
      sensitive.add(name);
      into.add(field(variables[name], 'default'), true);
    }
  }
  const calls = field(module, 'module_calls');
  if (!isRecord(calls)) return;
  for (const call of Object.values(calls)) {
    const inner = new Set<string>();
    harvestCalls(field(call, 'module'), inner, into);
    const expressions = field(call, 'expressions');
    for (const name of inner) followUp(field(expressions, name), sensitive, into);
  }
}

function followUp(expression: unknown, sensitive: Set<string>, into: Collector): void {
  into.add(field(expression, 'constant_value'), true);
  for (const reference of listField(expression, 'references')) {
    if (typeof reference !== 'string') continue;
    const name = /^var\.([^.[]+)$/.exec(reference)?.[1];
    if (name !== undefined) sensitive.add(name);
  }
}
