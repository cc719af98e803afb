import { type ClusterSpec, deployedBefore } from '../cluster/index.js';
import { engineCapabilities } from '../engine/index.js';
import type { quorateCluster } from '../schema/resources/index.js';
import type { Deployment } from './deployment.js';
import type { PlanOf } from './framework/index.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

type Context = PlanOf<typeof quorateCluster, Deployment>;

/** Warns when this change moves the reads of clients from standbys to the leader, or back. */
export async function warnOfMovedReads(ctx: Context): Promise<void> {
  const { prior, config, warn } = ctx;
  const { engine, standby_reads: wanted } = config;
  if (prior === null || !isKnownAs<ClusterSpec['engine']>(engine) || isUnknown(wanted)) return;
  if (!engineCapabilities(engine).standbysAnswerThemselves) return;
  const isWanted = wanted === true;
  if (isWanted === (await areAtStandbys(ctx, prior))) return;
  if (isWanted) {
    warn(
      `standbys of ${prior.environment} will answer reads themselves`,
      'A client may then read data that is older than its own last write. Without `standbyReads` in the stack the leader answers every read.',
    );
  } else {
    warn(
      `the leader of ${prior.environment} will answer all reads of clients`,
      'So far standbys answered them too, possibly with stale data. `standbyReads: true` in the stack keeps that behavior.',
    );
  }
}

/** A state that does not say it may be of an earlier version, whose agents cannot keep standbys from answering. */
async function areAtStandbys({ provider }: Context, prior: NonNullable<Context['prior']>): Promise<boolean> {
  if (!engineCapabilities(prior.engine).standbysAnswerThemselves || prior.cluster_id === '') return false;
  return prior.standby_reads ?? (await deployedBefore(provider.environment(prior.environment).store, 'standby_reads'));
}
