// What a configuration stack must not do to a cluster unasked.
import { readSpec } from '../../cluster/index.js';
import { isAdopted, SealedStore } from '../../custody/index.js';
import { environmentOf } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { planMaskOf } from '../../review/index.js';
import { QuorateError } from '../../schema/index.js';
import { isDenied } from '../../state/index.js';
import { configurationStackIn } from '../../terraform/configuration-stacks.js';
import { driftIn } from '../../terraform/plan-changes.js';
import type { StackPlan } from '../../terraform/stack-plan.js';
import { type ComparedPolicy, compareWithCluster, newPoliciesIn } from './new-policies.js';

const GUIDE = 'node_modules/quorate/docs/guides/secrets-and-logins.md#existing-policies-and-adopted-clusters';

/** Every release's `stacks/configuration.ts` creates these with the samples, and only then. */
const SAMPLES = ['vault_policy.app-secrets', 'vault_policy.app-certificates'];

type Context = Pick<CommandIO, 'cwd' | 'env'>;

/**
 * Why this plan of a configuration stack must not be applied; null if it may, and for any other stack.
 *
 * @returns `QRT-SAMPLES`, `QRT-POLICY-EXISTS` or `QRT-POLICY-UNREADABLE`
 * @throws QuorateError `QRT-POLICY-UNREADABLE`
 */
export async function configurationProblem(
  io: Context,
  { json, configurationFile }: Pick<StackPlan, 'json' | 'configurationFile'>,
): Promise<QuorateError | null> {
  const stack = configurationStackIn({ configurationFile });
  if (stack?.environment === undefined) return null;
  const mask = planMaskOf(json);
  const { policies, unknown } = newPoliciesIn(json);
  if (unknown.length > 0 && !stack.allowsUncheckedPolicies) return uncheckedPolicies(unknown.map(mask.name));
  if (policies.length === 0) return null;
  const compared = await compareWithCluster(policies, io.env);
  if (!stack.wantsSamples && addsSamples(compared, json) && !(await isNewLab(io, stack.environment)))
    return unaskedSamples(stack.name, stack.environment);
  const overwritten = compared.filter(({ existing }) => existing === 'different');
  return overwritten.length === 0 ? null : policiesExist(stack.name, overwritten, mask.message);
}

/** A restored cluster that had the samples still has their policies, or has them in the stack's state. */
function addsSamples(policies: readonly ComparedPolicy[], json: unknown): boolean {
  const drifted = driftIn(json).map(({ address }) => address);
  const added = policies.filter(({ address, existing }) => existing !== 'same' && !drifted.includes(address));
  return SAMPLES.every((sample) => added.some(({ address }) => address === sample));
}

/** A `stacks/configuration.ts` of an earlier release has the samples by default. Only a lab gets them unasked. */
async function isNewLab({ cwd }: Context, name: string): Promise<boolean> {
  const { store } = environmentOf(cwd, name);
  try {
    const spec = await readSpec(store);
    return spec?.custody.type === 'lab' && !isAdopted(await new SealedStore(store, spec.name).read());
  } catch (error) {
    if (!isDenied(error)) throw error;
    return false;
  }
}

function unaskedSamples(stack: string, environment: string): QuorateError {
  return new QuorateError(
    'QRT-SAMPLES',
    `${stack} would add sample secrets engines, a root CA, policies and an AppRole to ${environment}`,
    `In main.ts, give ${stack} the option \`samples: false\`, or \`samples: true\` if you want them. Nothing was applied.
For a stacks/configuration.ts from an earlier release, see ${GUIDE}`,
  );
}

function uncheckedPolicies(addresses: readonly string[]): QuorateError {
  return new QuorateError(
    'QRT-POLICY-UNREADABLE',
    `cannot check whether these overwrite existing policies: ${addresses.join(', ')}`,
    `Nothing was applied. Names and namespaces must be known in the plan, and the provider must use the address and login of \`quorate exec\`.
To check the names yourself instead, see ${GUIDE}`,
  );
}

function policiesExist(stack: string, policies: readonly ComparedPolicy[], masked: (text: string) => string) {
  const names = policies.map(({ namespace, name }) => (namespace ? `${namespace}/${name}` : name));
  const imports = policies.map(({ address, name }) => `{ to: '${address}', id: '${name}' }`);
  return new QuorateError(
    'QRT-POLICY-EXISTS',
    masked(`${stack} would overwrite policies that exist with other rules: ${names.join(', ')}`),
    masked(`Nothing was applied. To keep a policy, rename or remove the stack's. To replace its rules, import it:
in main.ts, append this to \`new ConfigurationStack(…)\`:
  .addOverride('import', [${imports.join(', ')}])
See ${GUIDE}`),
  );
}
