import { masterKey } from '../../custody/index.js';
import { masterFingerprints, peerKeyId, peerKeyIds, type SnapshotManifest } from '../../schema/index.js';
import { peerKeysIn } from '../../snapshots/index.js';
import { readPlanContext } from '../observe/plan-context.js';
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
  ctx: StepContext,
  manifest: SnapshotManifest,
  into: { readonly live: readonly string[] } | { readonly empty: string },
): Promise<boolean> {
  if (manifest.seal.type !== 'peers') return false;
  const { access, progress } = ctx;
  await ensureLocal(access, manifest);
  const record = await readPeerSeal(access.store);
  const { storage, sums } = await peerKeysIn(access.snapshots.archiveOf(manifest.id), masterFingerprints(record));
  const earlier = storage.fingerprint === record.fingerprint ? undefined : storage.fingerprint;
  if (earlier !== undefined) {
    await masterKey(access.working, earlier);
    progress(
      `snapshot ${manifest.id} brings back a root key that was replaced: afterwards, run \`quorate keys rotate ${ctx.spec.environment} --root\` again`,
    );
  }
  const live = 'live' in into ? into.live : [];
  await giveSealKey(ctx, 'live' in into ? live : [into.empty]);
  // Until a rotation is finished, the current storage needs the previous key.
  await restartForKeys(ctx, live);
  const isHeld = async ({ fingerprint, generation }: typeof storage) =>
    peerKeyIds(await readPeerSeal(access.store)).includes(peerKeyId(fingerprint, generation));
  if (!(await isHeld(storage))) {
    progress(`snapshot ${manifest.id} is sealed with key ${storage.generation} of the seal: the nodes get it`);
    // A snapshot is ahead of the record only if the store was brought back from a copy.
    const keys =
      earlier === undefined && storage.generation > record.generation
        ? { generation: storage.generation, previous: record.generation, exposed: true }
        : { previous: storage.generation };
    await changePeerSeal(ctx, () => ({ ...keys, previous_fingerprint: earlier }), live);
    await restartForKeys(ctx, live);
  }
  return !(await isHeld(sums));
}

/** Restarts the engines that have not read their keys yet: one at a time, the leader last. */
async function restartForKeys(ctx: StepContext, live: readonly string[]): Promise<void> {
  if (live.length === 0) return;
  const { leader } = await readPlanContext(ctx);
  for (const node of live.toSorted((a, b) => Number(a === leader) - Number(b === leader))) {
    const agent = await ctx.access.platform.agent(node);
    if (!(await agent.status({ engine: false })).configuration.restart_needed) continue;
    ctx.progress(`restart ${node}: its engine reads the keys of the seal when it starts`);
    await agent.restart();
    await awaitServing(ctx, live);
  }
}
