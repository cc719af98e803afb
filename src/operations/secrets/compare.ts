import { type EngineClient, EngineError } from '../../engine/index.js';
import { mapLimited } from '../../lib/index.js';
import { some } from '../../sandbox/index.js';
import { hasCode, QuorateError } from '../../schema/index.js';
import {
  enableAgain,
  hasHiddenFields,
  isRefusal,
  lostIn,
  type Mounted,
  mountedAt,
  treesOf,
  writeInPart,
} from './mounted.js';
import { namespaceOf } from './namespace.js';
import {
  ChangedMeanwhile,
  differenceOf,
  isTree,
  type Location,
  locationOf,
  mayWrite,
  pathsAt,
  type SecretDifference,
  type Stored,
  storedAt,
  writeBack,
} from './stored.js';

/** How paths of the cluster differ from a snapshot. */
export interface SecretDiff {
  readonly snapshot: string;
  /** ISO 8601. */
  readonly taken: string;
  readonly secrets: readonly SecretDifference[];
  /** False if the path may hold passwords or keys that the engine never returns. Those were not compared. */
  readonly complete: boolean;
}

/** What was restored. */
export interface SecretRestore extends SecretDiff {
  readonly restored: readonly string[];
  /** Path of the engine or auth method that was disabled and is there again; null if it was there. */
  readonly enabled: string | null;
  /** What the engine did not take, with its reason. */
  readonly refused: readonly { readonly path: string; readonly reason: string }[];
  /** What no snapshot gives back of what was restored, in a few words; null for nothing. */
  readonly lost: string | null;
}

/** A restored snapshot and the running cluster. */
export interface Sides extends Pick<SecretDiff, 'snapshot' | 'taken'> {
  readonly restored: EngineClient;
  /** With the operator's own token. */
  readonly cluster: EngineClient;
  /** Whether the cluster has this engine or auth method. */
  isMounted(mounted: Mounted): Promise<boolean>;
}

/** Compares a secret, or everything below a path. Only this process sees the values. */
export async function diffSecrets(whole: Sides, asked: string): Promise<SecretDiff> {
  const { sides, path, below } = await inNamespace(whole, asked);
  const diff = shown(await diffOf(sides, path, 'compare'));
  return { ...diff, secrets: diff.secrets.map(below) };
}

/** Writes back what is missing. @param overwrite also restore secrets that exist with other content */
export async function restoreSecrets(whole: Sides, asked: string, overwrite: boolean): Promise<SecretRestore> {
  const { sides, path, namespace, below } = await inNamespace(whole, asked);
  const diff = await diffOf(sides, path, 'restore');
  const location = locationOf(await sides.restored.mounts.list(), path);
  const done = await writeAll(sides, location, diff, { asked, overwrite }).catch(refused(asked));
  return {
    ...done,
    secrets: done.secrets.map(below),
    restored: done.restored.map((one) => namespace + one),
    enabled: done.enabled && namespace + done.enabled,
    refused: done.refused.map(below),
  };
}

/** Both sides inside the namespace that a path begins with. `below` puts that namespace before a result's path again. */
async function inNamespace(whole: Sides, asked: string) {
  const namespace = await namespaceOf(whole.restored, asked);
  const cluster = whole.cluster.inNamespace(namespace);
  const isMounted = async ({ path }: Mounted) => (await mountedAt(cluster, path).catch(refused(asked)))?.path === path;
  const restored = whole.restored.inNamespace(namespace);
  return {
    namespace,
    sides: namespace === '' ? whole : { ...whole, restored, cluster, isMounted },
    path: asked.slice(namespace.length),
    below: <T extends { readonly path: string }>(one: T): T => ({ ...one, path: namespace + one.path }),
  };
}

async function diffOf(sides: Sides, path: string, verb: 'compare' | 'restore'): Promise<ComparedDiff> {
  const { restored, cluster, snapshot, taken } = sides;
  const mounted = await mountedAt(restored, path);
  const isGone = mounted !== undefined && !(await sides.isMounted(mounted));
  if (isGone && verb === 'restore') await enableAgain(cluster, mounted).catch(refused(path));
  const now = isGone && verb === 'compare' ? null : cluster;
  const trees = mounted ? treesOf(mounted, path) : [path];
  const locations = await locationsIn(restored, trees);
  const found = await comparedAll(restored, now, locations, isGone || trees[0] !== path).catch(refused(path));
  const secrets = found.map(
    (one): Compared =>
      one.state === 'same' && hasHiddenFields(mounted, one.path) ? { ...one, state: 'unknown' } : one,
  );
  const skipsContent = mounted !== undefined && trees[0] !== path && lostIn(mounted) !== undefined;
  const complete = !skipsContent && !found.some((one) => hasHiddenFields(mounted, one.path));
  return { snapshot, taken, secrets, complete, mounted, isGone };
}

async function writeAll(
  { restored: copy, cluster }: Sides,
  location: Location,
  diff: ComparedDiff,
  { asked, overwrite }: { readonly asked: string; readonly overwrite: boolean },
): Promise<SecretRestore> {
  const changed = diff.secrets.filter(({ state }) => state === 'changed');
  if (changed.length > 0 && !overwrite) throw existing(changed);
  const wanted = diff.secrets.filter(({ state }) => state === 'missing' || state === 'changed');
  const paths = wanted.map(({ path }) => path.slice(location.mount.length));
  if (!(await mayWrite(cluster, location, paths))) throw noAccess(`the token may not write everything at ${asked}`);
  const { mounted, isGone } = diff;
  let isPartly = isGone;
  const refusals = await mapLimited(wanted, async ({ path, state, now }) => {
    try {
      if (mounted && state === 'missing' && (await writeInPart(copy, cluster, mounted, path))) {
        isPartly = true;
        return [];
      }
      await writeBack(copy, cluster, location, path.slice(location.mount.length), now).catch(changedMeanwhile(path));
      return [];
    } catch (error) {
      if (isRefusal(error)) return [{ path, reason: error.message }];
      throw error;
    }
  });
  const refused = refusals.flat();
  return {
    ...shown(diff),
    restored: wanted.map(({ path }) => path).filter((path) => !refused.some((one) => one.path === path)),
    enabled: mounted && isGone ? mounted.path : null,
    refused,
    lost: (mounted && isPartly && lostIn(mounted)) || null,
  };
}

interface ComparedDiff extends SecretDiff {
  readonly secrets: readonly Compared[];
  /** The engine or method of the snapshot that the path is in. */
  readonly mounted: Mounted | undefined;
  /** Whether it was disabled since. */
  readonly isGone: boolean;
}

/** Without what only this process may see. */
function shown({ secrets, snapshot, taken, complete }: ComparedDiff): SecretDiff {
  return { snapshot, taken, complete, secrets: secrets.map(({ path, state, keys }) => ({ path, state, keys })) };
}

const NOTHING: Stored = { data: null, version: null };

/** A difference, with what the cluster had then. */
interface Compared extends SecretDifference {
  readonly now: Stored;
}

async function locationsIn(
  restored: EngineClient,
  paths: readonly string[],
): Promise<readonly (readonly [string, Location])[]> {
  const mounts = await restored.mounts.list();
  return paths.map((path) => [path, locationOf(mounts, path)]);
}

/** @param mayLack whether there may be nothing at these paths */
async function comparedAll(
  restored: EngineClient,
  cluster: EngineClient | null,
  locations: readonly (readonly [string, Location])[],
  mayLack: boolean,
): Promise<readonly Compared[]> {
  const found = locations.map(async ([asked, location]) => {
    try {
      return await compared(restored, cluster, location, asked);
    } catch (error) {
      if (mayLack && hasCode(error, 'QRT-SECRET-UNKNOWN')) return [];
      throw error;
    }
  });
  return (await Promise.all(found)).flat();
}

/** @param cluster null when the engine is not there */
async function compared(
  restored: EngineClient,
  cluster: EngineClient | null,
  location: Location,
  asked: string,
): Promise<readonly Compared[]> {
  // The name of a mount without a slash is not a secret, and must not restore the whole mount.
  if (isTree(location) && !asked.endsWith('/')) throw unknown(asked, true);
  const [before, now] = await Promise.all([pathsAt(restored, location), cluster ? pathsAt(cluster, location) : []]);
  const differences = await mapLimited([...new Set([...before, ...now])].toSorted(), async (path) => {
    const [{ data: old }, now] = await Promise.all([
      storedAt(restored, location, path),
      cluster ? storedAt(cluster, location, path) : NOTHING,
    ]);
    if (old === null && now.data === null) return [];
    return [{ ...differenceOf(`${location.mount}${path}`, old, now.data), now }];
  });
  const found = differences.flat();
  if (found.length > 0) return found;
  throw unknown(
    asked,
    !isTree(location) && (await pathsAt(restored, { ...location, inside: `${location.inside}/` })).length > 0,
  );
}

function unknown(asked: string, isDir: boolean): QuorateError {
  return new QuorateError(
    'QRT-SECRET-UNKNOWN',
    isDir ? `${asked} is a directory` : `there is nothing at ${asked}, neither in the snapshot nor in the cluster`,
    isDir ? `Write ${asked}/ for everything below it.` : 'Choose an older snapshot, or check the path.',
  );
}

/** Turns the engine's refusal into an error that names the path. */
export function refused(path: string) {
  return (error: unknown): never => {
    if (!(error instanceof EngineError) || error.status !== 403) throw error;
    throw noAccess(`the token may not read everything at ${path}`, error);
  };
}

export function noAccess(message: string, cause?: Error): QuorateError {
  return new QuorateError(
    'QRT-SECRET-ACCESS',
    `${message}; nothing was changed`,
    'Set VAULT_TOKEN to a token that may read and write these paths in the cluster.',
    { cause },
  );
}

function changedMeanwhile(path: string) {
  return (error: unknown): never => {
    if (!(error instanceof ChangedMeanwhile)) throw error;
    throw new QuorateError(
      'QRT-SECRET-EXISTS',
      `somebody changed ${path} after it was compared with the snapshot; it was left as it is`,
      'Run `quorate secret diff` again, then the restore: it continues with what is still missing.',
    );
  };
}

function existing(changed: readonly SecretDifference[]): QuorateError {
  return new QuorateError(
    'QRT-SECRET-EXISTS',
    `${some(changed.map(({ path }) => path))} exist with other content than in the snapshot; nothing was changed`,
    '`quorate secret diff` lists the fields that differ. Add --overwrite to restore these as well.',
  );
}
