import { isDeepStrictEqual } from 'node:util';
import { mayOnlyPlan } from '../../environment/index.js';
import { type Account, accountOf } from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';
import { type ConfigOf, quoratePreflight } from '../../schema/resources/index.js';
import { checkDeployed } from '../deployed-cloud.js';
import { defineResource } from '../deployment.js';
import { isWhollyKnown } from '../protocol/index.js';

const FORBIDDEN = 'QRT-PERMISSION';
/** Refused in every plan: even an apply that fails would drop the key from the state. */
const KEY_DELETION = 'QRT-KEY-DELETION';

type Config = ConfigOf<(typeof quoratePreflight)['attributes']>;

/**
 * Creates nothing. It checks the account, so that a deploy that cannot succeed is refused before it creates machines.
 * A first deploy is refused in the plan. Later the plan warns and the apply refuses: Terraform plans a destroy like a
 * deploy first, and an account in trouble must not prevent the destroy.
 */
export const preflight = preflightBy(async (order) => (await accountOf([], order.site)).preflight(order));

/** @param examine replaced in tests only, like `plansOnly` */
export function preflightBy(examine: Account['preflight'], plansOnly = mayOnlyPlan) {
  return defineResource(quoratePreflight).handledBy({
    plan: async ({ prior, config, provider, set, unknown, error, warn }) => {
      // Subnets that the stack itself creates are unknown before that.
      const { subnet_ids, ...rest } = config;
      if (!isConfig(rest)) return;
      set('id', rest.environment);
      if (prior === null) set('refused', []);
      const order = { ...rest, subnet_ids: isIds(subnet_ids) ? subnet_ids : null };
      if (prior !== null) await checkDeployed(provider.environment(rest.environment), prior, order, warn);
      const found = await examine(order);
      // Whoever only reviews may not start machines. That says nothing about who will deploy.
      const isReview =
        found.some(({ code }) => code === FORBIDDEN) && (await plansOnly(provider.environment(rest.environment)));
      const findings = isReview ? found.filter(({ code }) => code !== FORBIDDEN) : found;
      for (const { severity, code, message, cure } of findings) {
        (severity === 'error' && (prior === null || code === KEY_DELETION) ? error : warn)(`${code}: ${message}`, cure);
      }
      const isUpdate = prior !== null && !isDeepStrictEqual(config, configIn(prior));
      if (isUpdate || (prior !== null && findings.some(({ severity }) => severity === 'error'))) unknown('refused');
    },
    create: async ({ config }) => ({ id: config.environment, refused: [] }),
    update: async ({ config }) => {
      const refusal = (await examine(config)).find(({ severity }) => severity === 'error');
      if (refusal) throw new QuorateError(refusal.code, refusal.message, refusal.cure);
      return { refused: [] };
    },
    read: async () => ({}),
    delete: async () => undefined,
  });
}

function configIn({ id: _id, refused: _refused, ...config }: Config & { id: string; refused: readonly string[] }) {
  return config;
}

function isConfig(config: object): config is Omit<Config, 'subnet_ids'> {
  return isWhollyKnown(config);
}

function isIds(ids: unknown): ids is readonly string[] {
  return isWhollyKnown(ids) && Array.isArray(ids);
}
