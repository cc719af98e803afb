import type { ObservedWrites } from '../../operations/drills/drill.js';
import { seconds } from '../../schema/index.js';

/** What an operation cost a client, in one line; none without a measurement. */
export function renderWrites(observed: ObservedWrites | null): string[] {
  if (observed === null) return [];
  const { problem, gap_ms: gap, failed, writes, lost } = observed;
  return [
    problem ??
      `write gap ${gap === null ? 'unknown' : seconds(gap)}, ${failed} of ${writes} writes without retry failed, ${lost} acknowledged writes lost`,
  ];
}
