import { setTimeout as sleep } from 'node:timers/promises';
import { hasCode, type SnapshotManifest, sealInUse, sealKeyOf, type TakeRequest } from '../../schema/index.js';
import { type EntryListener, fetchCopy } from '../../snapshots/index.js';
import { who } from '../../state/index.js';
import { shareSnapshot } from '../snapshots/share.js';
import { throughStorage } from '../snapshots/through-storage.js';
import { hasRecoveryRecords, runtimeConfigurationOf } from '../spec/runtime.js';
import { activeAddress, agentAt, releaseAt, type StepContext } from './context.js';

/** Large stores take their time. A transfer that stalls is noticed by the engine's own connection. */
export const SNAPSHOT_MS = 30 * 60_000;
/**
 * The engine sends the archive while it makes it. If its seal does not answer midway, or it stops leading, it can only
 * cut the archive short. The next one is usually whole.
 */
const ATTEMPTS = 3;
const PAUSE_MS = 1_000;

/** Takes a {@link localSnapshot}, and stores it on the nodes too. @param seen is not called if it arrives through object storage */
export async function snapshot(
  context: StepContext,
  kind: TakeRequest['kind'],
  reason: string,
  seen?: EntryListener,
): Promise<SnapshotManifest> {
  const manifest = await localSnapshot(context, kind, reason, seen);
  await shareSnapshot(context, manifest);
  return manifest;
}

/** Takes a snapshot from the active node, and keeps it in the environment's directory once it is verified. */
export async function localSnapshot(
  context: StepContext,
  kind: TakeRequest['kind'],
  reason: string,
  seen?: EntryListener,
): Promise<SnapshotManifest> {
  return await untilIntact(context, () => take(context, kind, reason, seen));
}

/** Takes a snapshot again, three times at most, if the engine cuts its archive short. */
export async function untilIntact(
  context: Pick<StepContext, 'progress' | 'signal'>,
  take: () => Promise<SnapshotManifest>,
): Promise<SnapshotManifest> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await take();
    } catch (error) {
      const broken = hasCode(error, 'QRT-SNAPSHOT-BROKEN');
      if (!broken || attempt === ATTEMPTS) throw error;
      context.progress(`${error.message}: taking another one`);
      await sleep(PAUSE_MS, undefined, { signal: context.signal });
    }
  }
}

async function take(
  context: StepContext,
  kind: TakeRequest['kind'],
  reason: string,
  seen?: EntryListener,
): Promise<SnapshotManifest> {
  const { access, spec, signal } = context;
  const address = await activeAddress(context);
  const engine = await access.logins.as('operator', address);
  const { cluster_id = '', version, type } = await engine.sealStatus();
  const why = { taken_by: who(), kind, reason };
  const fetched = await throughStorage(context, cluster_id, async (copies) => {
    const agent = await agentAt(access.platform, address);
    const manifest = (await agent?.takeSnapshot(why, signal)) ?? null;
    if (manifest !== null) await fetchCopy(access.snapshots, copies, manifest);
    return manifest;
  });
  if (fetched !== null) return fetched;
  // While a cluster moves to another engine, the leader may still run the former one.
  const leading = await releaseAt(access.platform, address);
  const archive = await engine.raft.snapshot({ deadlineMs: SNAPSHOT_MS, signal });
  return await access.snapshots.keep(
    archive,
    {
      cluster_id,
      engine: { name: leading?.name ?? spec.engine.name, version },
      seal: sealKeyOf(sealInUse(runtimeConfigurationOf(spec), type), cluster_id),
      ...why,
    },
    seen,
    hasRecoveryRecords(spec) ? (sealedKeys) => recordFrom(context, address, sealedKeys) : undefined,
  );
}

/** A snapshot without a recovery record is better than none. */
async function recordFrom({ access, signal, progress }: StepContext, leader: string, sealedKeys: string) {
  const record = await agentAt(access.platform, leader)
    .then((agent) => agent?.recoveryRecord(sealedKeys, signal))
    .catch(() => undefined);
  if (!record)
    progress("this snapshot has no recovery record: it opens with the seal's key, or with the record of a later one");
  return record;
}
