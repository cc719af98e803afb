// The provider `vault` creates a policy by writing it, whether or not it exists. Its plan cannot show that.
import { readFile } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { readPolicy } from '../../engine/formats/index.js';
import { EngineClient } from '../../engine/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { tokenInFile } from '../login/token-origin.js';

/** Values that are unknown until the apply are missing. */
const values = z.object({
  name: z.string().optional(),
  namespace: z.string().nullish(),
  policy: z.string().optional(),
});

const policyChange = z.object({
  address: z.string(),
  type: z.literal('vault_policy'),
  change: z.object({
    actions: z.array(z.string()),
    before: values.nullable(),
    after: values.nullable(),
    after_unknown: z.object({ namespace: z.boolean().optional() }).optional(),
  }),
});

const plan = z.object({
  resource_changes: z.array(z.unknown()).default([]),
  configuration: z
    .object({
      provider_config: z
        .record(z.string(), z.object({ name: z.string(), expressions: z.looseObject({}).default({}) }))
        .default({}),
    })
    .optional(),
});

/** Arguments with which the provider no longer uses the cluster and the login of its environment variables. */
const OWN_CONNECTION = /^(address|namespace|token|auth_login\w*)$/;

/** Whether a provider of this plan may use another cluster or login than {@link providersClient}. */
export function hasOwnConnection(json: unknown): boolean {
  return Object.values(plan.parse(json).configuration?.provider_config ?? {}).some(
    ({ name, expressions }) => name === 'vault' && Object.keys(expressions).some((key) => OWN_CONNECTION.test(key)),
  );
}

/** A policy that a plan creates. */
export interface NewPolicy {
  readonly address: string;
  readonly name: string;
  /** Below that of the provider; empty for that one itself. */
  readonly namespace: string;
  /** Undefined while it is unknown. */
  readonly text: string | undefined;
}

/** The policies that a plan creates, and the addresses of those for which it does not say where. */
export function newPoliciesIn(json: unknown): { policies: readonly NewPolicy[]; unknown: readonly string[] } {
  const { resource_changes } = plan.parse(json);
  const isElsewhere = hasOwnConnection(json);
  const changes = resource_changes.flatMap((one) => policyChange.safeParse(one).data ?? []);
  const pathOf = (one: z.output<typeof values> | null) => `${one?.namespace ?? ''}/${one?.name?.toLowerCase()}`;
  // These are the stack's own, and the review shows their deletion.
  const deleted = changes.flatMap(({ change }) => (change.actions.includes('delete') ? [pathOf(change.before)] : []));
  const policies: NewPolicy[] = [];
  const unknown: string[] = [];
  for (const { address, change } of changes) {
    if (!change.actions.includes('create') || deleted.includes(pathOf(change.after))) continue;
    const { name, namespace, policy: text } = change.after ?? {};
    if (name === undefined || change.after_unknown?.namespace || isElsewhere) unknown.push(address);
    else policies.push({ address, name, namespace: namespace ?? '', text });
  }
  return { policies, unknown };
}

/** How a new policy compares with the cluster's policy of that name. */
export interface ComparedPolicy extends NewPolicy {
  readonly existing: 'none' | 'same' | 'different';
}

/**
 * Reads each policy from the cluster, with the address, CA and token that the provider uses.
 *
 * @throws QuorateError `QRT-POLICY-UNREADABLE`
 */
export async function compareWithCluster(
  policies: readonly NewPolicy[],
  env: NodeJS.ProcessEnv,
): Promise<readonly ComparedPolicy[]> {
  let client: EngineClient | undefined;
  try {
    client = await providersClient(env);
    const compared: ComparedPolicy[] = [];
    for (const policy of policies) {
      const namespace = [env['VAULT_NAMESPACE'], policy.namespace].filter(Boolean).join('/');
      const text = await client.inNamespace(namespace).policies.get(policy.name);
      compared.push({ ...policy, existing: text === null ? 'none' : isSame(text, policy.text) ? 'same' : 'different' });
    }
    return compared;
  } catch (error) {
    throw new QuorateError(
      'QRT-POLICY-UNREADABLE',
      `cannot check whether the new policies exist already: ${reasonOf(error)}`,
      'Run the deploy with `npx quorate exec`, and with a login that may read sys/policies/acl/NAME. Nothing was applied.',
      { cause: error },
    );
  } finally {
    await client?.close();
  }
}

/** A client with the address, CA and token that the provider uses. Close it after use. */
export async function providersClient(env: NodeJS.ProcessEnv): Promise<EngineClient> {
  const { VAULT_ADDR: address, VAULT_CACERT: caFile, VAULT_TLS_SERVER_NAME: servername } = env;
  if (!address) throw new Error('VAULT_ADDR is not set');
  const token = env['VAULT_TOKEN'] || (await tokenInFile(env));
  const tls = { ...(caFile && { ca: await readFile(caFile, 'utf8') }), ...(servername && { servername }) };
  return new EngineClient({ address, allowHttp: true, tls, token: () => token });
}

/** Layout and comments may differ. */
function isSame(existing: string, planned: string | undefined): boolean {
  if (planned === undefined) return false;
  try {
    return existing === planned || isDeepStrictEqual(readPolicy(existing), readPolicy(planned));
  } catch {
    return false;
  }
}
