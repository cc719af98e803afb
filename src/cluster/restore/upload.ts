import type { AgentClient } from '../../channel/index.js';
import { type EngineClient, uploadSnapshot } from '../../engine/index.js';
import { hasCode, type SnapshotManifest } from '../../schema/index.js';
import { isOrdinary } from '../../snapshots/index.js';
import { throughStorage } from '../snapshots/through-storage.js';
import type { StepContext } from '../steps/context.js';

/**
 * Sends a snapshot of the environment's directory to a machine through object storage, where that is the better way. One in
 * escrow never goes there: its shares open it without the seal.
 *
 * @returns the machine's agent, which has the snapshot now; null when it has to be uploaded from here
 */
export async function sendAhead(
  context: StepContext,
  node: string,
  manifest: SnapshotManifest,
): Promise<AgentClient | null> {
  const { access, signal } = context;
  if (!isOrdinary(manifest)) return null;
  return await throughStorage(context, manifest.cluster_id, async (copies) => {
    const agent = await access.platform.agent(node);
    const fetched = () => agent.fetchSnapshot(manifest, signal);
    await fetched().catch(async (error: unknown) => {
      if (!hasCode(error, 'QRT-SNAPSHOT-STORAGE')) throw error;
      // Most snapshots have a copy; this one has none, or none any more.
      await copies.put(manifest, access.snapshots.archiveOf(manifest.id));
      await fetched();
    });
    return agent;
  });
}

interface Upload {
  /** The engine that takes the snapshot, with a token that may restore. */
  readonly engine: EngineClient;
  /** The engine's agent if it {@link sendAhead has the snapshot}; null to upload it from here. */
  readonly agent: AgentClient | null;
  /** Set when the shares in use cannot open the snapshot, but the shares that can are known. */
  readonly force: boolean;
  /** The upload from here is given up after the engine was silent for this long. @default two minutes */
  readonly hungMs?: number;
}

/**
 * Uploads a snapshot to an engine. The engine answers once it has all of it, and before it replaces its storage.
 *
 * @throws QuorateError see {@link uploadSnapshot}
 */
export async function upload(
  { access, lock, signal }: StepContext,
  { id }: SnapshotManifest,
  { engine, agent, force, hungMs }: Upload,
): Promise<void> {
  await lock.assertHeld();
  if (agent !== null) return await agent.restoreSnapshot({ id, force, token: engine.tokenInUse ?? '' }, signal);
  await uploadSnapshot(engine, { id, file: access.snapshots.archiveOf(id) }, { force, signal, hungMs });
}
