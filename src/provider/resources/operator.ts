import { assertNoMachinesAt } from '../../operations/deploy/existing-cluster.js';
import { operatorKeyToPlan } from '../../operations/deploy/plan-observation.js';
import { checkStoreIsDurable } from '../../operations/deploy/store-check.js';
import { assertSamePlatform, type Located } from '../../operations/deploy/unchangeable.js';
import { QuorateError } from '../../schema/index.js';
import { quorateOperator } from '../../schema/resources/index.js';
import { defineResource } from '../deployment.js';
import type { PlanOf } from '../framework/index.js';

/** In another account the machines that exist would not be found, and so seem to be gone (law 9). */
const ACCOUNT = ['subscription', 'resource_group', 'project'] as const;

/** The operator's key, created once. The private half stays in the credential store. */
export const operator = defineResource(quorateOperator).handledBy({
  plan: async (ctx) => {
    const { prior, config, provider, warn } = ctx;
    if (typeof config.environment !== 'string' || config.site === null) return;
    provider.elsewhere.add(config.environment);
    const environment = provider.environment(config.environment);
    const site = plannedSite(ctx);
    if (site) {
      await assertSamePlatform(environment, site);
      if (prior === null) await assertNoMachinesAt(environment, site);
    }
    const problem = await checkStoreIsDurable(environment, { elsewhere: true, known: prior !== null });
    if (problem) warn(`${problem.code}: ${problem.message}`, problem.fix);
  },
  create: async ({ provider, config }) => {
    const environment = await provider.usable(config.environment);
    if (config.site) await environment.moveSite(config.site);
    return { id: config.environment, public_key: await environment.operatorKey() };
  },
  update: async ({ provider, config }) => {
    if (config.site) await provider.environment(config.environment).moveSite(config.site);
    return {};
  },
  read: async ({ provider, prior }) => ({
    public_key: (await operatorKeyToPlan(provider.environment(prior.environment))) ?? prior.public_key,
  }),
  // The key stays in the credential store, where another stack of this environment will find it.
  delete: async () => undefined,
});

/** Where the stack has its machines; undefined if that is not known yet. Refuses a move to another account. */
export function plannedSite({ prior, config }: PlanOf<typeof quorateOperator>): Located | undefined {
  const next: Readonly<Record<string, unknown>> = { ...config.site };
  const moved = ACCOUNT.find(
    (name) => prior?.site?.[name] && typeof next[name] === 'string' && next[name] !== prior.site[name],
  );
  if (moved) {
    throw new QuorateError(
      'QRT-SITE-CHANGED',
      `${config.environment} is in the ${moved.replace('_', ' ')} ${prior?.site?.[moved]}, and its stack specifies ${next[moved]}`,
      'Change it back. To move a cluster, deploy another environment there and restore a snapshot into it.',
    );
  }
  const { type, region, services } = next;
  if (typeof type !== 'string') return undefined;
  return { type, ...(typeof region === 'string' && { region }), ...(services === true && { services }) };
}
