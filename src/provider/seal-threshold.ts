import type { ClusterSpec } from '../cluster/index.js';
import { thresholdToPlan } from '../operations/deploy/plan-observation.js';
import type { quorateCluster } from '../schema/resources/index.js';
import type { Deployment } from './deployment.js';
import type { PlanOf } from './framework/index.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

type Split = Pick<ClusterSpec['custody'], 'shares' | 'threshold'>;

/**
 * Warns when a migration to the peer seal does not keep the threshold in force. Only the store knows that one: it differs
 * from the stack's after an adoption, and until a rekey.
 */
export async function warnOfSealThreshold(ctx: PlanOf<typeof quorateCluster, Deployment>): Promise<void> {
  const { prior, config, provider } = ctx;
  const { seal, custody } = config;
  if (prior === null || prior.seal.type === 'peers' || isUnknown(seal) || seal.type !== 'peers') return;
  if (!isKnownAs<ClusterSpec['custody']>(custody)) return;
  const inForce = await thresholdToPlan(provider.environment(prior.environment), prior.name);
  const warning = inForce && sealThresholdWarning(inForce, custody);
  if (warning) ctx.warn(...warning);
}

/** Null when the seal key is split as the shares in force are. */
export function sealThresholdWarning(inForce: Split, stack: Split): [summary: string, detail: string] | null {
  const [current, wanted] = [inForce, stack].map(({ threshold, shares }) => `${threshold} of ${shares}`);
  if (current === wanted) return null;
  return [
    `the peer seal does not keep the threshold: its key needs ${wanted} shares, and the cluster needs ${current} now`,
    `To keep it, give the stack's \`custody\` the PGP keys of ${inForce.shares} holders and \`threshold: ${inForce.threshold}\` before you deploy. A share of that key stays valid when holders are added later.`,
  ];
}
