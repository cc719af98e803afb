import * as z from 'zod';
import { field, isRecord, type JsonRecord, listField } from '../value/json.js';

/** One step of a path as the plan writes it: attribute name, map key or list index. */
const pathStep = z.union([z.string(), z.number()]);

/** Values before and after a change, with marks for the parts that are sensitive or not known yet. */
export const plannedChange = z.object({
  actions: z.array(z.string()),
  before: z.unknown().optional(),
  after: z.unknown().optional(),
  after_unknown: z.unknown().optional(),
  before_sensitive: z.unknown().optional(),
  after_sensitive: z.unknown().optional(),
  replace_paths: z.array(z.array(pathStep)).nullish(),
  importing: z
    .object({ id: z.string().nullish(), identity: z.unknown().optional(), unknown: z.boolean().nullish() })
    .nullish(),
  generated_config: z.string().nullish(),
});
export type PlannedChange = z.infer<typeof plannedChange>;

export const resourceChange = z.object({
  address: z.string(),
  previous_address: z.string().nullish(),
  module_address: z.string().nullish(),
  mode: z.string().nullish(),
  type: z.string(),
  name: z.string().nullish(),
  index: z.union([z.string(), z.number()]).nullish(),
  provider_name: z.string().nullish(),
  deposed: z.string().nullish(),
  action_reason: z.string().nullish(),
  change: plannedChange,
});
export type ResourceChange = z.infer<typeof resourceChange>;

const isStep = (value: unknown) => typeof value === 'string' || typeof value === 'number';
const isAbsent = (value: unknown) => value === undefined || value === null;
const isOptionalText = (value: unknown) => isAbsent(value) || typeof value === 'string';

const TEXTS = ['previous_address', 'module_address', 'mode', 'name', 'provider_name', 'deposed', 'action_reason'];

/**
 * True for a change that {@link resourceChange} accepts as it is; others are left to that schema, for example imports.
 *
 * Zod copies what it checks. For the thousands of changes of a large plan, that takes longer than to parse their JSON.
 */
export function isResourceChange(value: unknown): value is ResourceChange {
  if (!isRecord(value) || !isRecord(value['change'])) return false;
  const { address, type, index, change } = value;
  const { actions, replace_paths, importing, generated_config } = change as JsonRecord;
  return (
    typeof address === 'string' &&
    typeof type === 'string' &&
    (isAbsent(index) || isStep(index)) &&
    TEXTS.every((name) => isOptionalText(value[name])) &&
    Array.isArray(actions) &&
    actions.every((action) => typeof action === 'string') &&
    (isAbsent(replace_paths) ||
      (Array.isArray(replace_paths) && replace_paths.every((path) => Array.isArray(path) && path.every(isStep)))) &&
    isAbsent(importing) &&
    isOptionalText(generated_config)
  );
}

const checkAddress = z.object({ to_display: z.string().nullish(), kind: z.string().nullish() });

export const checkResult = z.object({
  address: checkAddress,
  status: z.string().nullish(),
  instances: z
    .array(
      z.object({
        address: checkAddress.nullish(),
        status: z.string().nullish(),
        problems: z.array(z.object({ message: z.string().nullish() })).nullish(),
      }),
    )
    .nullish(),
});
export type CheckResult = z.infer<typeof checkResult>;

export const actionInvocation = z.object({
  address: z.string(),
  type: z.string().nullish(),
  config_values: z.unknown().optional(),
  config_sensitive: z.unknown().optional(),
  config_unknown: z.unknown().optional(),
  lifecycle_action_trigger: z
    .object({ triggering_resource_address: z.string().nullish(), action_trigger_event: z.string().nullish() })
    .nullish(),
});

const deferredChange = z.object({ reason: z.string().nullish(), resource_change: resourceChange });
export type DeferredChange = z.infer<typeof deferredChange>;

/**
 * The fields of `terraform show -json PLAN` that a review reads, for Terraform and OpenTofu alike.
 *
 * Other fields are dropped. Values of resources stay `unknown`: they are read together with their marks, never cast.
 */
export const planDocument = z.object({
  format_version: z.string(),
  terraform_version: z.string().nullish(),
  variables: z.record(z.string(), z.object({ value: z.unknown().optional() }).nullable()).nullish(),
  planned_values: z.unknown().optional(),
  prior_state: z.unknown().optional(),
  configuration: z.unknown().optional(),
  resource_changes: z.array(resourceChange).nullish(),
  resource_drift: z.array(resourceChange).nullish(),
  relevant_attributes: z.array(z.object({ resource: z.string(), attribute: z.array(pathStep).nullish() })).nullish(),
  output_changes: z.record(z.string(), plannedChange).nullish(),
  checks: z.array(checkResult).nullish(),
  deferred_changes: z.array(deferredChange).nullish(),
  action_invocations: z.array(actionInvocation).nullish(),
  timestamp: z.string().nullish(),
  applyable: z.boolean().nullish(),
  complete: z.boolean().nullish(),
  errored: z.boolean().nullish(),
});
export type PlanDocument = z.infer<typeof planDocument>;

/** True for a plan made with `-refresh-only`: its apply only writes to the state what changed outside of Terraform. */
export function isRefreshOnly({ resource_changes, resource_drift }: PlanDocument): boolean {
  return (resource_changes ?? []).length === 0 && (resource_drift ?? []).length > 0;
}

/** The objects of all modules in the planned values, or in the `values` of the prior state. */
export function resourcesIn(values: unknown): unknown[] {
  const below = (module: unknown): unknown[] => [
    ...listField(module, 'resources'),
    ...listField(module, 'child_modules').flatMap(below),
  ];
  return below(field(values, 'root_module'));
}
