import type { SnapshotManifest } from '../../schema/index.js';
import { generationsIn } from '../../snapshots/index.js';
import { situationNow } from '../observe/current-situation.js';
import { changePeerSeal, giveSealKey } from '../peer-seal/give.js';
import { readPeerSeal } from '../peer-seal/record.js';
import { ensureLocal } from '../snapshots/stored.js';
import type { StepContext } from '../steps/context.js';
import { awaitServing } from './await-serving.js';

/**
 * Gives the nodes the key of a snapshot's time instead of their previous one. The leader seals the restored storage
 * with the current key at once, so the old one never seals again. Does nothing with another seal.
 *
 * @param into the live voters of a cluster that serves, or the empty node that is to take the snapshot
 * @returns whether the restore has to be forced, because the checksums are sealed with a third key
 */
export async function giveKeyOfSnapshot(
  work: StepContext,
  manifest: SnapshotManifest,
  into: { readonly live: readonly string[] } | { readonly empty: string },
): Promise<boolean> {
  if (manifest.seal.type !== 'peers') return false;
  const { access, progress } = work;
  await ensureLocal(access, manifest);
  const { fingerprint, generation, previous } = await readPeerSeal(access.store);
  const { storage, sums } = await generationsIn(access.snapshots.archiveOf(manifest.id), fingerprint);
  const live = 'live' in into ? into.live : [];
  await giveSealKey(work, 'live' in into ? live : [into.empty]);
  // Until a rotation is finished, the current storage needs the previous key.
  await restartForKeys(work, live);
  let held = [generation, previous];
  if (!held.includes(storage)) {
    progress(`snapshot ${manifest.id} is sealed with key ${storage} of the seal: the nodes get it`);
    // A snapshot is ahead of the record only if the store was brought back from a copy.
    const keys = { generation: Math.max(generation, storage), previous: Math.min(generation, storage) };
    await changePeerSeal(work, () => ({ ...keys, ...(storage > generation && { exposed: true }) }), live);
    await restartForKeys(work, live);
    held = [generation, storage];
  }
  return !held.includes(sums);
}

/** Restarts the engines that have not read their keys yet: one at a time, the leader last. */
async function restartForKeys(work: StepContext, live: readonly string[]): Promise<void> {
  if (live.length === 0) return;
  const { leader } = await situationNow(work);
  for (const node of live.toSorted((a, b) => Number(a === leader) - Number(b === leader))) {
    const agent = await work.access.platform.agent(node);
    if (!(await agent.status({ engine: false })).configuration.restart_needed) continue;
    work.progress(`restart ${node}: its engine reads the keys of the seal when it starts`);
    await agent.restart();
    await awaitServing(work, live);
  }
}
