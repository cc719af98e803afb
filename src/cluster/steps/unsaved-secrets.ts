import { type EngineClient, engineCapabilities } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';
import { type StoredEngine, VersionedSecrets, verifyArchive } from '../../snapshots/index.js';
import { activeAddress, releaseAt, type StepContext } from './context.js';
import { SNAPSHOT_MS, snapshot } from './snapshot.js';

type Context = Pick<StepContext, 'access' | 'spec' | 'signal' | 'progress'>;

/** After this time the check says what it does, milliseconds. It takes minutes with a gigabyte of data. */
const QUIET_MS = 2_000;

/**
 * Refuses to continue while secrets exist that only the process that leads can find: they would be lost as soon as another
 * node is the leader. A fresh snapshot tells, without anybody reading a secret. It is not kept.
 *
 * @throws QuorateError `QRT-SECRETS-UNSAVED`
 */
export async function assertSecretsSaved(context: Context): Promise<void> {
  const engine = await leaderAtRisk(context);
  if (engine !== null) await assertSavedBy(context, engine);
}

async function assertSavedBy(context: Context, engine: EngineClient): Promise<void> {
  const { signal, progress } = context;
  const timer = setTimeout(progress, QUIET_MS, 'reading a snapshot, to check that the next leader finds every secret');
  const { unreadable } = await engine.raft
    .snapshot({ deadlineMs: SNAPSHOT_MS, signal })
    .then((archive) => verifyArchive(archive))
    .finally(() => clearTimeout(timer));
  await assertSavedIn(context, { unreadable });
}

/** The leader's client; null if its engine cannot lose secrets in this way. */
async function leaderAtRisk(context: Context): Promise<EngineClient | null> {
  const address = await activeAddress(context);
  const release = await releaseAt(context.access.platform, address);
  if (release !== null && !engineCapabilities(release).losesVersionedSecrets) return null;
  return await context.access.logins.as('operator', address);
}

/** A check is as old as its snapshot, so one that has just ended is not repeated for the same mounts. Milliseconds. */
const FRESH_MS = 10_000;

/** {@link assertSecretsSaved} for a rollout, whose first snapshot usually makes a second one unnecessary. */
export class SecretsCheck {
  #stored: VersionedSecrets | undefined;
  #checked: { readonly at: number; readonly mounts: string } | undefined;

  /** Takes the pre-upgrade snapshot, and checks it. */
  async snapshot(context: StepContext, reason: string): Promise<void> {
    const stored = new VersionedSecrets();
    await assertSavedIn(context, await snapshot(context, 'upgrade', reason, (key) => stored.note(key)));
    this.#stored = stored;
  }

  /** Runs the check of a step-down that follows within seconds. */
  async prepare(context: StepContext): Promise<void> {
    const engine = await leaderAtRisk(context);
    if (engine === null) return;
    const { uuids, areAll } = await versionedMounts(engine);
    if (areAll && uuids.every((uuid) => this.#stored?.isSafe(uuid))) return;
    const mounts = uuids.join();
    if (this.#checked?.mounts === mounts && performance.now() - this.#checked.at < FRESH_MS) return;
    await assertSavedBy(context, engine);
    this.#checked = { at: performance.now(), mounts };
  }

  /** The check of a step-down. */
  async assertSaved(context: StepContext): Promise<void> {
    await this.prepare(context);
    this.forget();
  }

  /** For a new leader, or other data. */
  forget(): void {
    this.#stored = undefined;
    this.#checked = undefined;
  }
}

/** The KV version 2 mounts outside namespaces. The operator's role cannot list those inside. */
async function versionedMounts(engine: EngineClient): Promise<{ uuids: string[]; areAll: boolean }> {
  const [namespaces, mounts] = await Promise.all([
    engine.answer({ method: 'GET', path: 'sys/namespaces', query: { list: 'true' } }),
    engine.mounts.list(),
  ]);
  const uuids = Object.values(mounts)
    .filter(({ type, options }) => type === 'kv-v2' || (options?.['version'] ?? '1') !== '1')
    .map(({ uuid = '' }) => uuid);
  // An empty list is a 404.
  return { uuids, areAll: namespaces.status === 404 };
}

/** Refuses if this snapshot shows such secrets. */
async function assertSavedIn(
  context: Context,
  { unreadable = [] }: { readonly unreadable?: readonly StoredEngine[] | undefined },
): Promise<void> {
  if (unreadable.length === 0) return;
  const engine = await context.access.logins.as('operator', await activeAddress(context));
  refuseUnsaved(context, unreadable, await pathsOf(engine));
}

/** Whether this node is the leader now, so that ending its engine moves leadership. */
export async function leads(context: Context, address: string): Promise<boolean> {
  return (await activeAddress(context).catch(() => null)) === address;
}

type Paths = ReadonlyMap<string, string>;

async function pathsOf(engine: EngineClient): Promise<Paths> {
  const mounts = Object.entries(await engine.mounts.list());
  return new Map(mounts.flatMap(([path, { uuid }]) => (uuid === undefined ? [] : [[uuid, path] as const])));
}

function refuseUnsaved({ spec }: Context, found: readonly StoredEngine[], paths: Paths): void {
  const names = found.map(({ namespace, mount }) => {
    const path = paths.get(mount);
    return path ?? (namespace === null ? `the engine ${mount}` : `the engine ${mount} of the namespace ${namespace}`);
  });
  const [first = ''] = names;
  const known = found.flatMap(({ mount }) => paths.get(mount) ?? []);
  const commands = (known.length > 0 ? known : [first]).map(
    (path) => `quorate secret rescue ${spec.environment} ${path}`,
  );
  throw new QuorateError(
    'QRT-SECRETS-UNSAVED',
    `only the current leader can read the secrets in ${names.join(', ')}: they would be lost with its leadership`,
    known.length > 0
      ? `First copy them to where every node can read them, with a token that has access (VAULT_TOKEN): ${commands.join('; ')}. Then run this again. Restart no node until then.`
      : 'First copy them to a new engine of that namespace, and disable this one. Then run this again. Restart no node until then.',
  );
}
