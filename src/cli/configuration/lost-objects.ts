// A configuration stack whose state is lost or outdated takes its objects back, before its changes are reviewed.
import * as z from 'zod';
import { type EngineClient, EngineError } from '../../engine/index.js';
import type { CommandIO } from '../../lib/index.js';
import { planMaskOf } from '../../review/index.js';
import { ADMINISTRATORS, hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import { addressOf, addToState, type StateObject } from '../../terraform/add-to-state.js';
import { configurationStackIn } from '../../terraform/configuration-stacks.js';
import { changesIn } from '../../terraform/plan-changes.js';
import type { StackPlan } from '../../terraform/stack-plan.js';
import { configurationProblem } from '../deploy/configuration-check.js';
import { compareWithCluster, hasOwnConnection, newPoliciesIn, providersClient } from '../deploy/new-policies.js';
import { existingAdministrators, existingObjects, isFindable } from './existing.js';

const resource = z.object({
  address: z.string(),
  type: z.string(),
  name: z.string(),
  index: z.union([z.string(), z.number()]).optional(),
  provider_name: z.string(),
  schema_version: z.number(),
  values: z.record(z.string(), z.unknown()).default({}),
});
const planned = z.object({
  planned_values: z.object({ root_module: z.object({ resources: z.array(resource).default([]) }).optional() }),
});

/** Objects that exist in the cluster, and not in the stack's state. */
export interface LostObjects {
  /** For the person who approves. */
  readonly text: string;
  /** Changes only the state. Plan again afterwards. */
  readonly import: () => Promise<void>;
}

/** Who accepts an import. The plan of a bootstrap has only the listed administrators. */
type Approval = 'terminal' | 'option' | 'bootstrap';

type Context = Pick<CommandIO, 'cwd' | 'env' | 'note'>;

/**
 * Null for any other stack, if nothing is lost, and in a cluster that shows no sign of an earlier deploy of this stack.
 *
 * @throws QuorateError `QRT-POLICY-UNREADABLE`
 */
export async function findLostObjects(io: Context, plan: StackPlan, approval: Approval): Promise<LostObjects | null> {
  const stack = configurationStackIn(plan);
  if (stack?.environment === undefined || plan.complaint !== null || hasOwnConnection(plan.json)) return null;
  const { planned_values } = planned.parse(plan.json);
  const actions = new Map(changesIn(plan.json).map(({ address, change }) => [address, change.actions.join()]));
  const resources = planned_values.root_module?.resources.filter(({ type }) => type.startsWith('vault_')) ?? [];
  const provider = resources[0]?.provider_name;
  if (provider === undefined) return null;
  const created = resources
    .filter(({ address }) => actions.get(address) === 'create')
    .map(({ type, name, index, schema_version: version, values: attributes }) => ({
      type,
      name,
      index,
      version,
      attributes,
    }));
  const hasAdministrators = ADMINISTRATORS.variable in stack.configuration.variable;
  const search = async () => {
    const client = await providersClient(io.env);
    const scoped = client.inNamespace(io.env['VAULT_NAMESPACE'] ?? '');
    return await lostIn(scoped, { io, plan, created, actions, approval, hasAdministrators }).finally(() =>
      client.close(),
    );
  };
  const objects = await search().catch((error: unknown) => {
    if (hasCode(error, 'QRT-POLICY-UNREADABLE')) throw error;
    if (!(error instanceof EngineError && error.status === 403)) throw searchFailed(error);
    // A login with few rights may still deploy. New policies are compared all the same.
    io.note(`Warning: your login may not look for objects that the state has lost: ${reasonOf(error)}`);
    return [];
  });
  if (objects.length === 0) return null;
  const line = (object: StateObject) =>
    `  ${planMaskOf(plan.json).name(addressOf(object))}${actions.has(addressOf(object)) ? '' : ' (no longer listed, so the plan will remove it)'}`;
  const unknown = created.filter((object) => !isFindable(object));
  const text = [
    `These objects of ${stack.name} exist in the cluster, and not in its state. Importing them changes nothing in the cluster:`,
    ...objects.map(line),
    ...(unknown.length > 0
      ? ['Warning: if these exist too, the plan would overwrite them. Import them yourself:']
      : []),
    ...unknown.map(line),
  ].join('\n');
  return { text, import: () => addToState(plan, provider, objects) };
}

function searchFailed(cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-POLICY-UNREADABLE',
    `cannot look for objects and administrators that the state has lost: ${reasonOf(cause)}`,
    'Nothing was applied. Correct the cause, and run the command again.',
    { cause },
  );
}

interface Search {
  readonly io: Context;
  readonly plan: StackPlan;
  readonly created: readonly StateObject[];
  /** By address. */
  readonly actions: ReadonlyMap<string, string>;
  readonly approval: Approval;
  readonly hasAdministrators: boolean;
}

async function lostIn(client: EngineClient, search: Search): Promise<readonly StateObject[]> {
  const { io, plan, created, actions, approval, hasAdministrators } = search;
  const isTargeted = approval === 'bootstrap';
  const identities = (hasAdministrators ? await existingAdministrators(client) : []).flatMap((found) => {
    const wanted = created.find((one) => addressOf(one) === addressOf(found));
    if (wanted) return { ...wanted, ...found, attributes: { ...wanted.attributes, ...found.attributes } };
    return isTargeted || actions.has(addressOf(found)) ? [] : found;
  });
  if (created.length === 0) return identities;
  const policies = await compareWithCluster(newPoliciesIn(plan.json).policies, io.env);
  const isLost = policies.some(({ name, existing }) => name === ADMINISTRATORS.policy && existing !== 'none');
  const isOutdated =
    !isTargeted && (actions.size > created.length || policies.some(({ existing }) => existing === 'same'));
  if (!isLost && !isOutdated) return identities;
  // What the deploy refuses is somebody else's. Only a stack that has lost its whole state may have edited policies.
  const problem = await configurationProblem(io, plan);
  if (problem && (!isLost || problem.code === 'QRT-SAMPLES')) return [];
  const existing = await existingObjects(client, created);
  const mounts = existing.filter(({ type }) => /_(mount|auth_backend)$/.test(type));
  if (!isLost && mounts.length > 0 && approval !== 'terminal') {
    const names = mounts.map((one) => planMaskOf(plan.json).name(addressOf(one))).join(', ');
    io.note(
      `Warning: these exist, and may be somebody else's: ${names}. To import them, deploy on a terminal without --auto-approve.`,
    );
    return identities;
  }
  // Writing a policy again with the same rules is harmless, and every PKI mount has settings.
  const isNeeded = isLost || existing.some(({ type }) => !/^vault_policy$|^vault_pki_.*config/.test(type));
  return [...(isNeeded ? existing : []), ...identities];
}
