// Reads from snapshots whether the old keys still lead to the new ones: the engine's API does not tell.
import { setTimeout as delay } from 'node:timers/promises';
import { activeEngine, readPeerSeal, SNAPSHOT_MS, type StepContext, storedSnapshots } from '../../cluster/index.js';
import { waitUntil } from '../../lib/index.js';
import { QuorateError, reasonOf, type SnapshotManifest } from '../../schema/index.js';
import { peerFingerprintIn, readArchive } from '../../snapshots/index.js';

/** `core/upgrade/N` has encryption key N + 1, encrypted with key N. */
const UPGRADES = 'core/upgrade/';
/** The engine deletes that entry two minutes after the rotation, or after the next change of the leader. */
const GRACE_MS = 122_000;
const PATIENCE = { deadlineMs: 3 * GRACE_MS, intervalMs: 20_000 };

/** The snapshots around a root key rotation. */
export interface RotationEnd {
  /** Id of the first snapshot that needs the new keys. */
  readonly snapshot: string;
  /** Ids of the snapshots that were taken during the rotation. With the old keys, they may reveal the new ones. */
  readonly taken_meanwhile: readonly string[];
}

/** Waits until the storage has no keyring upgrade entry. Stores none of the snapshots that it reads. */
export async function awaitUpgradeRemoved(ctx: StepContext): Promise<void> {
  const { signal, progress } = ctx;
  await delay(GRACE_MS, undefined, { signal });
  let obstacle: string | undefined;
  const isRemoved = async () => {
    obstacle = await upgradeEntry(ctx).catch(reasonOf);
    if (obstacle === undefined) return true;
    progress(`waiting: ${obstacle}`);
    return undefined;
  };
  if (!(await waitUntil(isRemoved, { ...PATIENCE, signal }))) throw unfinished(ctx, `${obstacle}`);
}

async function upgradeEntry(ctx: StepContext): Promise<string | undefined> {
  const archive = await (await activeEngine(ctx)).raft.snapshot({ deadlineMs: SNAPSHOT_MS, signal: ctx.signal });
  let found: string | undefined;
  await readArchive(archive, (key) => {
    if (key.startsWith(UPGRADES)) found = `the storage still has ${key}`;
  });
  return found;
}

/** @throws QuorateError `QRT-NOT-REACHED` when the later snapshot is still sealed with an earlier master key */
export async function rotationEnd(
  ctx: StepContext,
  before: SnapshotManifest,
  after: SnapshotManifest,
): Promise<RotationEnd> {
  const { access } = ctx;
  if (after.seal.type === 'peers') {
    const sealedWith = await peerFingerprintIn(access.snapshots.archiveOf(after.id));
    const { fingerprint } = await readPeerSeal(access.store);
    if (sealedWith !== fingerprint) throw unfinished(ctx, `the root key is still sealed with ${sealedWith}`);
  }
  // Not by time: the clocks of the nodes may differ from this one.
  const isBetween = ({ cluster_id, index }: SnapshotManifest) =>
    cluster_id === after.cluster_id && index > before.index && index < after.index;
  const manifests = (await storedSnapshots(access)).kept.map(({ manifest }) => manifest);
  return { snapshot: after.id, taken_meanwhile: manifests.filter(isBetween).map(({ id }) => id) };
}

function unfinished({ spec: { environment } }: StepContext, why: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-REACHED',
    `the keys are replaced, but the old ones may still open new snapshots: ${why}`,
    `Check \`quorate logs ${environment}\`, run \`quorate node step-down ${environment}\`, and rotate again.`,
  );
}
