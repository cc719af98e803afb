import type { ClusterSpec } from '../cluster/index.js';
import { engineCapabilities } from '../engine/index.js';
import type { quorateCluster } from '../schema/resources/index.js';
import type { PlanOf } from './framework/index.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

/** Warns when this change moves the reads of clients from standbys to the leader, or back. */
export function warnOfMovedReads({ prior, config, warn }: PlanOf<typeof quorateCluster>): void {
  const { engine, standby_reads: wanted } = config;
  if (prior === null || !isKnownAs<ClusterSpec['engine']>(engine) || isUnknown(wanted)) return;
  if (!engineCapabilities(engine).standbysAnswerThemselves) return;
  const isWanted = wanted === true;
  const couldAnswer = engineCapabilities(prior.engine).standbysAnswerThemselves && prior.cluster_id !== '';
  const didAnswer = couldAnswer && prior.standby_reads === true;
  if (isWanted === didAnswer) return;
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
