import { QuorateError } from '../../schema/index.js';
import { canonical } from '../value/equal.js';
import { field, isRecord, type JsonRecord, listField, stringField } from '../value/json.js';
import { assertDepth } from './depth.js';
import { parseJson, unwrapped } from './documents.js';
import { isResourceChange, type PlanDocument, planDocument } from './format.js';
import { isStateOutput, notAPlan } from './not-a-plan.js';

/**
 * Reads the JSON form of a plan.
 *
 * @throws QuorateError `QRT-REVIEW-NOT-A-PLAN` for anything else, `QRT-REVIEW-TRUNCATED` for JSON that ends early,
 * `QRT-REVIEW-VERSION` for a format with a major version that this program does not know.
 */
export function parsePlan(text: string): PlanDocument {
  return toPlan(parseJson(text));
}

/** The same for JSON that has been parsed already. */
export function toPlan(input: unknown): PlanDocument {
  if (!isRecord(input)) throw notAPlan(`expected a JSON object, received ${describe(input)}`);
  const json = unwrapped(input);
  assertVersion(json['format_version'], json);
  if (isStateOutput(json)) {
    const what = 'values' in json ? 'a state (it has "values" and no planned changes)' : 'an empty state';
    throw notAPlan(`this is ${what}, as \`terraform show -json\` without a plan file prints it`);
  }
  assertDepth(json);
  const { resource_changes: listed, ...rest } = withAddresses(json);
  const changes = Array.isArray(listed) ? listed.filter((one) => !isEphemeral(one)) : listed;
  const isOrdinary = Array.isArray(changes) && changes.every(isResourceChange);
  const parsed = planDocument.safeParse(isOrdinary ? rest : { ...rest, resource_changes: changes });
  if (parsed.success) return isOrdinary ? { ...parsed.data, resource_changes: changes } : parsed.data;
  const issue = parsed.error.issues[0];
  throw notAPlan(`${issue?.path.join('.') || 'the document'}: ${issue?.message ?? 'unreadable'}`);
}

/** OpenTofu lists ephemeral resources, which every run opens and which change nothing. Terraform does not. */
function isEphemeral(change: unknown): boolean {
  return isRecord(change) && change['mode'] === 'ephemeral';
}

function assertVersion(version: unknown, json: JsonRecord): void {
  if (typeof version !== 'string' || !/^\d+\.\d+/.test(version)) {
    if ('lineage' in json || 'serial' in json) {
      throw notAPlan('this is a state file (.tfstate), which holds what exists and not what is planned');
    }
    if ('encrypted_data' in json) {
      throw notAPlan(
        'it is encrypted by OpenTofu',
        'Run `tofu show -json PLANFILE` where the key is, and pass its output.',
      );
    }
    const keys = Object.keys(json).length;
    throw notAPlan(`expected a "format_version" such as "1.2", received an object of ${keys} keys without one`);
  }
  // Terraform 0.12 to 1.0 write format 0. It has fewer fields, but they mean the same.
  const major = Number(version.split('.')[0]);
  if (major <= 1) return;
  throw new QuorateError(
    'QRT-REVIEW-VERSION',
    `the plan has format_version ${version.slice(0, 20)}; this program reads 0.x and 1.x`,
    'Update quorate, or make the plan with a Terraform or OpenTofu release that writes format 1.x.',
  );
}

function describe(json: unknown): string {
  if (json === null) return 'null';
  return Array.isArray(json) ? 'a list' : `a ${typeof json}`;
}

/**
 * The plan with addresses in its drift, which Terraform 0.15.2 to 1.0.0 left out. They also listed every object of the
 * state, drifted or not: those that are as before are left out here.
 *
 * @see https://github.com/hashicorp/terraform/pull/28975
 */
function withAddresses(plan: JsonRecord): JsonRecord {
  const drift = listField(plan, 'resource_drift');
  if (drift.every((one) => !isRecord(one) || 'address' in one)) return plan;
  // The key of an instance is missing, too. A planned change starts from the values that the drifted object has now.
  const planned = new Map(
    listField(plan, 'resource_changes').map((one) => [identityOf(one, 'before'), stringField(one, 'address')]),
  );
  const addressOf = (one: JsonRecord) => planned.get(identityOf(one, 'after')) ?? blockOf(one);
  return {
    ...plan,
    resource_drift: drift
      .filter((one) => identityOf(one, 'before') !== identityOf(one, 'after'))
      .map((one) => (isRecord(one) ? { address: addressOf(one), ...one } : one)),
  };
}

function identityOf(change: unknown, side: 'before' | 'after'): string {
  return `${blockOf(change)} ${canonical(field(field(change, 'change'), side))}`;
}

function blockOf(change: unknown): string {
  const parts = ['module_address', 'type', 'name'].map((name) => stringField(change, name) ?? '');
  return parts.filter((part) => part !== '').join('.');
}
