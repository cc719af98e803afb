import { createHash, randomUUID } from 'node:crypto';
import * as z from 'zod';
import {
  addressOf,
  assertLed,
  assertSecretsSaved,
  type Convergence,
  confirmedKeys,
  ensureLocalOrNewer,
  findStored,
  newestStored,
  readPlanContext,
  snapshot,
} from '../../cluster/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { type Environment, withCopies } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import { type ClusterCopy, type CopyRequest, sharesForCopy, withCopy } from '../../sandbox/index.js';
import { CERTIFICATE_MOUNT, QuorateError, type SnapshotManifest } from '../../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';
import { type Job, type JobStep, jobEndingWith, type Preparation } from '../job/job.js';
import { locationOf } from '../secrets/stored.js';
import { keepDrill, type RestoreDrill } from './restore-record.js';

/**
 * Restores the newest snapshot into a single engine that can only reach the seal, checks that everything is there, and
 * removes the engine. The cluster is not changed, except that the first drill writes a canary to it.
 *
 * @param keepsCopy false deletes the snapshot's download after a drill that succeeds, if a machine still has it
 * @param fromCopy whether the snapshot is read from its copy outside the cluster
 * @throws QuorateError `QRT-FENCE` when no fence is possible, `QRT-DRILL` when something is missing in the copy
 */
export function restoreDrillJob(
  environment: Environment,
  { keepsCopy = true, fromCopy = false } = {},
): Preparation<RestoreDrill> {
  return async ({ access, spec }): Promise<Job<RestoreDrill>> => {
    const { store } = environment;
    const entry = await confirmedKeys(access, spec);
    let canary = await plantedCanary(store, entry.cluster_id);
    let manifest = await newestStored(access, entry.cluster_id, entry.seal);
    const isOld = manifest === undefined || canary === null || Date.parse(manifest.taken) < Date.parse(canary.planted);
    // Get the shares first: a drill that cannot unseal must not begin. An older snapshot needs the shares of that time.
    const shares = await sharesForCopy({ access, spec }, isOld ? undefined : manifest);
    const planting: JobStep = {
      step: { type: 'plant-canary' },
      reason: 'the drill looks for this marker after the restore; it is a policy that allows nothing',
      run: async (ctx) => {
        const address = await addressOf(ctx, assertLed(await readPlanContext(ctx)));
        const leader = await ctx.access.logins.as('configure', address);
        await ctx.lock.assertHeld();
        canary = await plantCanary(store, leader, entry.cluster_id);
      },
    };
    const taking: JobStep = {
      step: { type: 'take-snapshot', verify: false },
      reason: 'no stored snapshot has the canary yet',
      run: async (ctx) => {
        manifest = await snapshot(ctx, 'manual', 'for a restore drill');
      },
    };
    const drilling = {
      step: { type: 'restore-fenced', snapshot: isOld ? null : (manifest?.id ?? null) } as const,
      reason: 'the copy has to serve all of its data; it can reach only the seal',
      run: async (ctx: Convergence) => {
        if (!manifest || !canary) throw new Error('a snapshot with the canary is there once the steps before have run');
        // The snapshot may be older than what the cluster is about to lose.
        await assertSecretsSaved(ctx);
        const local = (await access.snapshots.list()).map(({ id }) => id);
        if (fromCopy) await downloadCopy(ctx, environment, manifest);
        const held = await ensureLocalOrNewer(access, manifest);
        const opening = held.id === manifest.id ? shares : await sharesForCopy(ctx, held);
        const drill = await exercise(ctx, environment, canary, { manifest: held, shares: opening });
        await keepDrill(store, drill);
        if (keepsCopy || local.includes(held.id)) return drill;
        if ((await findStored(access, held.id)).machines.length > 0) await access.snapshots.remove(held.id);
        return drill;
      },
    };
    return jobEndingWith(drilling, [...(canary === null ? [planting] : []), ...(isOld ? [taking] : [])]);
  };
}

/** How long the nodes may take to copy a new snapshot, in addition to a second per MB. */
const COPY_MS = 90_000;

/** Downloads a snapshot's copy, or compares it with the download that exists. @throws QuorateError `QRT-DRILL` */
async function downloadCopy({ spec, signal }: Convergence, environment: Environment, manifest: SnapshotManifest) {
  const { snapshots, name } = environment;
  const { id, size, sha256 } = manifest;
  const failure = (why: string) =>
    new QuorateError(
      'QRT-DRILL',
      why,
      `Do not rely on the copies. \`quorate status ${name}\` shows whether the nodes make them.`,
    );
  await withCopies(environment, spec, async (copies) => {
    const find = async () => (await copies.list()).find((copy) => copy.id === id);
    if (!(await waitUntil(find, { deadlineMs: COPY_MS + size / 1_000, intervalMs: 1_000, signal })))
      throw failure(`${copies.location} has no copy of ${id}`);
    const archive = await copies.archive(manifest);
    if (!(await snapshots.has(id))) return await snapshots.adopt(manifest, archive);
    const hash = createHash('sha256');
    for await (const chunk of archive) hash.update(chunk);
    if (hash.digest('hex') !== sha256) throw failure(`the copy of ${id} in ${copies.location} is damaged`);
  });
}

async function exercise(
  ctx: Convergence,
  environment: Environment,
  canary: PlantedCanary,
  request: Pick<CopyRequest, 'manifest' | 'shares'>,
): Promise<RestoreDrill> {
  const lap = stopwatch();
  const phases = { founded: 0, restored: 0, checked: 0, removed: 0 };
  const timedCheck = async (copy: ClusterCopy) => {
    phases.restored = lap();
    const checked = await check(copy, request.manifest, canary);
    phases.checked = lap();
    return checked;
  };
  const found = await withCopy(ctx, environment, request, timedCheck, () => {
    phases.founded = lap();
  });
  phases.removed = lap();
  return { ...found, when: new Date().toISOString(), phases };
}

async function check(
  copy: ClusterCopy,
  manifest: SnapshotManifest,
  canary: PlantedCanary,
): Promise<Omit<RestoreDrill, 'when' | 'phases'>> {
  const { mounts, cluster_id, applied_index } = await copy.as('operator', async (engine) => ({
    mounts: [...Object.keys(await engine.mounts.list()), ...Object.keys(await engine.auth.list()).map(authPath)],
    cluster_id: (await engine.sealStatus()).cluster_id ?? 'none',
    applied_index: (await engine.leader()).raft_applied_index ?? 0,
  }));
  const { policies, held } = await copy.as('configure', async (engine) => ({
    policies: await engine.policies.list(),
    held: await holdsCanary(engine, canary),
  }));
  const unreadable = await copy.asReader(unreadableIn);
  expectFound(unreadable.length === 0, 'a secret of every key-value engine', `none from ${unreadable.join(', ')}`);
  expectFound(cluster_id === manifest.cluster_id, `cluster ${manifest.cluster_id}`, `cluster ${cluster_id}`);
  expectFound(applied_index >= manifest.index, `entries up to ${manifest.index}`, `up to ${applied_index}`);
  expectFound(held, 'the canary that was planted before the snapshot', 'none, or another');
  expectFound(mounts.includes(authPath(`${CERTIFICATE_MOUNT}/`)), "Quorate's own auth method", mounts.join(', '));
  return {
    snapshot: manifest.id,
    cluster_id,
    index: manifest.index,
    applied_index,
    mounts: mounts.toSorted(),
    policies: policies.length,
    fence: { interfaces: [...copy.proof.interfaces], refused: copy.proof.refused },
  };
}

function authPath(path: string): string {
  return `auth/${path}`;
}

function expectFound(found: boolean, expected: string, received: string): void {
  if (found) return;
  throw new QuorateError(
    'QRT-DRILL',
    `the restored copy is incomplete: expected ${expected}, received ${received}`,
    'Take another snapshot and run the drill again; until then do not rely on this one. The cluster was not changed.',
  );
}

/** Milliseconds since the last call. */
function stopwatch(): () => number {
  let last = performance.now();
  return () => {
    const now = performance.now();
    const lap = Math.round(now - last);
    last = now;
    return lap;
  };
}

const KEY = 'drills/canary';
/** The canary is a policy that allows nothing: so no mount of the user's is touched. */
const POLICY = 'quorate-canary';

const stored = z.object({
  cluster_id: z.string(),
  value: z.string(),
  /** ISO 8601. */
  planted: z.string(),
});
type PlantedCanary = z.infer<typeof stored>;

/** The canary that every later snapshot of this cluster must contain; null before the first drill. */
export async function plantedCanary(store: EnvironmentStore, clusterId: string): Promise<PlantedCanary | null> {
  const canary = await readDocument(store, KEY, stored);
  return canary?.cluster_id === clusterId ? canary : null;
}

/** Writes a random value into a policy of the cluster. */
async function plantCanary(store: EnvironmentStore, engine: EngineClient, clusterId: string): Promise<PlantedCanary> {
  const value = randomUUID();
  await engine.policies.put(POLICY, `# ${value}\npath "${POLICY}" { capabilities = ["deny"] }\n`);
  const canary = { cluster_id: clusterId, value, planted: new Date().toISOString() };
  await store.put(KEY, encodeJson(canary));
  return canary;
}

/** Whether this copy holds the canary. */
async function holdsCanary(engine: EngineClient, { value }: PlantedCanary): Promise<boolean> {
  return (await engine.policies.get(POLICY))?.includes(value) === true;
}

/**
 * Key-value engines of version 2 with a secret that the copy lists and cannot read. One secret of each is tried, and nothing
 * but the answer "readable" or not leaves this function.
 */
async function unreadableIn(engine: EngineClient): Promise<readonly string[]> {
  const mounts = await engine.mounts.list();
  const versioned = Object.keys(mounts).filter((path) => locationOf(mounts, path).kind === 'kv2');
  const answers = await Promise.all(versioned.map((path) => isReadable(engine, path)));
  return versioned.filter((_, index) => answers[index] === false);
}

/** Whether the first secret can be read; so can an engine that has none. */
async function isReadable(engine: EngineClient, mount: string): Promise<boolean> {
  const kv = engine.kv2(mount);
  try {
    let path = '';
    do {
      const [first] = await kv.list(path);
      if (first === undefined) return true;
      path += first;
    } while (path.endsWith('/'));
    // A deleted secret is null, and no error.
    await kv.get(path);
    return true;
  } catch (error) {
    if (error instanceof EngineError) return false;
    throw error;
  }
}
