import { reasonOf } from '../../schema/index.js';
import { parseExact } from '../value/exact.js';
import { isRecord, type JsonRecord } from '../value/json.js';
import { isStateOutput, notAPlan, partlyRead, whyUnreadable } from './not-a-plan.js';
import { type Found, objectsIn } from './objects-in.js';

/** A plan or a review, as it stands in an input. */
export interface PlanSource {
  readonly json: unknown;
  /** Name of its project; null where the input gives none. */
  readonly project: string | null;
}

/**
 * Every plan in a text. There are several in the output of `terragrunt run-all show -json`, in a list of plans, and in an
 * object that holds plans by name.
 *
 * @throws QuorateError as {@link parseJson} does
 */
export function plansIn(text: string): readonly PlanSource[] {
  const { json, log } = read(text);
  if (log !== undefined) return log.map(({ value, label }) => ({ json: value, project: label }));
  if (Array.isArray(json) && json.length > 0 && json.every(isPlanOrReview)) {
    return json.map((item) => ({ json: item, project: null }));
  }
  const inside = plansInside(json);
  return inside.length > 1 ? inside : [{ json, project: null }];
}

/**
 * Parses JSON, and tells a document that was cut off from a text that never was JSON. If the plan is part of a log, the
 * other lines are skipped.
 */
export function parseJson(text: string): unknown {
  const { json, log } = read(text);
  if (log === undefined) return json;
  if (log.length === 1) return log[0]?.value;
  throw notAPlan(
    `it contains ${log.length} plans, one after the other`,
    'Specify a file with one plan; only `quorate review` reads several.',
  );
}

/** The plan inside an object that also describes its run, such as the input of policies on HCP Terraform. */
export function unwrapped(json: JsonRecord): JsonRecord {
  const inside = plansInside(json);
  return inside.length === 1 && isRecord(inside[0]?.json) ? inside[0].json : json;
}

function plansInside(json: unknown): PlanSource[] {
  if (!isRecord(json) || isPlanOrReview(json)) return [];
  return Object.keys(json)
    .filter((key) => isPlanOrReview(json[key]))
    .map((key) => ({ json: json[key], project: key }));
}

/** True for a plan and for a review, false for a state and for any other JSON. */
export function isPlanOrReview(value: unknown): value is JsonRecord {
  return isRecord(value) && ('format_version' in value ? !isStateOutput(value) : 'fingerprint' in value);
}

/** The text as JSON, or else the plans between its other lines, of which there is at least one. */
function read(text: string): { readonly json?: unknown; readonly log?: readonly Found[] } {
  const trimmed = text.trim();
  if (trimmed === '') throw notAPlan('the input is empty');
  try {
    return { json: parseExact(trimmed) };
  } catch (error) {
    const { found: objects, hasUnreadPlan } = objectsIn(trimmed);
    const plans = objects.filter(({ value }) => isPlanOrReview(value));
    if (plans.length > 0 && hasUnreadPlan) throw partlyRead(plans.length);
    if (plans.length > 0) return { log: plans };
    const state = objects.find(({ value }) => 'format_version' in value);
    if (state !== undefined) return { log: [state] };
    if (objects.some(({ value }) => '@level' in value)) {
      throw notAPlan('this is the log of `terraform plan -json`, not the plan');
    }
    throw whyUnreadable(trimmed, reasonOf(error));
  }
}
