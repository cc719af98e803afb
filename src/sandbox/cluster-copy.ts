import { bringHere, type ClusterAccess, type StepContext, sharesAtHand } from '../cluster/index.js';
import type { Environment } from '../environment/index.js';
import { restoreInto } from '../operations/restore/total-loss.js';
import type { SnapshotManifest } from '../schema/index.js';
import { QuorateError } from '../schema/index.js';
import { FencedCopy } from './old-copy.js';

/** What a copy of a snapshot needs. */
export interface CopyOrder {
  readonly manifest: SnapshotManifest;
  /** Shares of the snapshot's time, for a Shamir seal. */
  readonly shares: readonly string[];
}

/**
 * Restores a snapshot into an engine that can only reach its seal. The caller has to close it.
 *
 * @param onFounded called after the copy was initialized, before the restore
 * @throws QuorateError `QRT-FENCE`, or `QRT-SNAPSHOT-BROKEN` for an archive that is not whole
 */
export async function restoredCopy(
  work: StepContext,
  environment: Environment,
  { manifest, shares }: CopyOrder,
  onFounded: () => void = () => undefined,
): Promise<FencedCopy> {
  const { access, spec, signal, progress } = work;
  await bringHere(access, manifest);
  // Verify the whole archive while the copy starts, which is mostly waiting.
  const whole = environment.snapshots.verify(manifest);
  whole.catch(() => undefined);
  const copy = await FencedCopy.open(environment, spec, manifest);
  try {
    progress(`fenced: only ${copy.proof.interfaces.join(', ')}, ${copy.proof.refused} addresses out of reach`);
    const engine = await copy.initialize(spec.seal.type, signal);
    await whole;
    onFounded();
    await restoreInto(work, { operation: 'drill', engine, node: null }, manifest);
    await engine.close();
    await copy.awaitRestored(shares, signal);
    return copy;
  } catch (error) {
    await copy.close();
    throw error;
  }
}

/** The shares for a copy, if no person has to be asked for them. @throws QuorateError `QRT-SHARE-NEEDED` */
export async function ownShares(access: ClusterAccess, generation: string): Promise<readonly string[]> {
  try {
    return await sharesAtHand(access, null, { generation });
  } catch (cause) {
    if (!(cause instanceof QuorateError) || cause.code !== 'QRT-SHARE-NEEDED') throw cause;
    throw new QuorateError(
      'QRT-SHARE-NEEDED',
      "people hold the shares of this cluster, and a drill's copy runs too briefly for them to unseal it",
      "`quorate snapshot verify ENV` reads every snapshot to its end. A drill needs an auto-seal, or a lab's own key.",
      { cause },
    );
  }
}
