import {
  addressOf,
  assertLed,
  type Convergence,
  chooseSnapshot,
  confirmedKeys,
  situationNow,
} from '../../cluster/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import type { Environment } from '../../environment/index.js';
import { ClusterCopy, sharesForCopy } from '../../sandbox/index.js';
import { hasCode, QuorateError } from '../../schema/index.js';
import type { Job, Preparation } from '../job/job.js';
import { enableAgain, isRefusal, lostIn, type Mounted, mountedAt, treesOf, writeInPart } from './mounted.js';
import {
  ChangedMeanwhile,
  differenceOf,
  isTree,
  mayWrite,
  type Place,
  pathsAt,
  placeOf,
  type SecretDifference,
  type Stored,
  storedAt,
  writeBack,
} from './stored.js';

/** Which secrets of which snapshot an operator wants. */
export interface SecretOrder {
  /** As clients write it, for example `secret/app/db`; with a trailing slash, everything below it. */
  readonly path: string;
  /** Id of the snapshot, or `latest`. */
  readonly snapshot: string;
  /** The operator's own token; without one the role `admin`, which exists by default only in a lab. */
  readonly token: string | undefined;
}

/** How paths of the cluster differ from a snapshot. */
export interface SecretDiff {
  readonly snapshot: string;
  /** ISO 8601. */
  readonly taken: string;
  readonly secrets: readonly SecretDifference[];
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

/** Compares a secret, or everything below a path, with a snapshot. Only this process sees the values. */
export function secretDiffJob(environment: Environment, order: SecretOrder): Preparation<SecretDiff> {
  return secretJob(environment, order, 'compare', async (_copy, _cluster, _place, diff) => shown(diff));
}

/**
 * Restores a secret, or everything below a path, from a snapshot, with the operator's own login.
 *
 * @param overwrite also restore secrets that exist with other content
 */
export function secretRestoreJob(
  environment: Environment,
  order: SecretOrder & { readonly overwrite: boolean },
): Preparation<SecretRestore> {
  return secretJob(environment, order, 'restore', async (copy, cluster, place, diff) => {
    const changed = diff.secrets.filter(({ state }) => state === 'changed');
    if (changed.length > 0 && !order.overwrite) throw existing(changed);
    const wanted = diff.secrets.filter(({ state }) => state === 'missing' || state === 'changed');
    const paths = wanted.map(({ path }) => path.slice(place.mount.length));
    if (!(await mayWrite(cluster, place, paths))) throw noAccess(`the token may not write everything at ${order.path}`);
    const { mounted, isGone } = diff;
    let isPartly = isGone;
    const refusals = await inTurns(wanted, async ({ path, state, now }) => {
      try {
        if (mounted && state === 'missing' && (await writeInPart(copy, cluster, mounted, path))) {
          isPartly = true;
          return [];
        }
        await writeBack(copy, cluster, place, path.slice(place.mount.length), now).catch(changedMeanwhile(path));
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
  });
}

interface ComparedDiff extends SecretDiff {
  readonly secrets: readonly Compared[];
  /** The engine or method of the snapshot that the path is in. */
  readonly mounted: Mounted | undefined;
  /** Whether it was disabled since. */
  readonly isGone: boolean;
}

/** Without what only this process may see. */
function shown({ secrets, snapshot, taken }: ComparedDiff): SecretDiff {
  return { snapshot, taken, secrets: secrets.map(({ path, state, keys }) => ({ path, state, keys })) };
}

function secretJob<R>(
  environment: Environment,
  { path, snapshot, token }: SecretOrder,
  verb: 'compare' | 'restore',
  act: (copy: EngineClient, cluster: EngineClient, place: Place, diff: ComparedDiff) => Promise<R>,
): Preparation<R> {
  return async (context): Promise<Job<R>> => {
    const { access, spec } = context;
    const entry = await confirmedKeys(access, spec);
    const { manifest } = await chooseSnapshot(context, await situationNow(context), snapshot, entry.cluster_id);
    // Get the shares first: a job that cannot unseal the copy must not begin.
    const shares = await sharesForCopy(context, manifest);
    let result: R | undefined;
    return {
      steps: [
        {
          step: { type: 'open-secrets', verb, path, snapshot: manifest.id },
          reason: 'it is opened in a copy that can reach only the seal; nothing else in the cluster is changed',
          run: async (work) => {
            const copy = await ClusterCopy.restore(work, environment, { manifest, shares });
            try {
              const cluster = await clientOf(work, token);
              result = await copy.asReader(async (restored) => {
                const mounted = await mountedAt(restored, path);
                const isGone = mounted !== undefined && !(await isThere(work, mounted));
                if (isGone && verb === 'restore') await enableAgain(cluster, mounted).catch(refused(path));
                const now = isGone && verb === 'compare' ? null : cluster;
                const trees = mounted ? treesOf(mounted, path) : [path];
                const places = await placesIn(restored, trees);
                const secrets = await comparedAll(restored, now, places, isGone || trees[0] !== path).catch(
                  refused(path),
                );
                const diff = { snapshot: manifest.id, taken: manifest.taken, secrets, mounted, isGone };
                return await act(restored, cluster, placeOf(await restored.mounts.list(), path), diff).catch(
                  refused(path),
                );
              });
            } finally {
              await copy.close();
            }
          },
        },
      ],
      conclude: async () => {
        if (result !== undefined) return result;
        throw new Error('there is a result once the step has run');
      },
    };
  };
}

const NOTHING: Stored = { data: null, version: null };

/** A difference, with what the cluster had then. */
interface Compared extends SecretDifference {
  readonly now: Stored;
}

/** Whether the cluster has this engine or method. Asked as `operator`, who may list them. */
async function isThere(work: Convergence, { path }: Mounted): Promise<boolean> {
  const engine = await work.access.logins.as('operator', await addressOf(work, assertLed(await situationNow(work))));
  return (await mountedAt(engine, path))?.path === path;
}

async function placesIn(
  restored: EngineClient,
  paths: readonly string[],
): Promise<readonly (readonly [string, Place])[]> {
  const mounts = await restored.mounts.list();
  return paths.map((path) => [path, placeOf(mounts, path)]);
}

/** @param mayLack whether there may be nothing at these paths */
async function comparedAll(
  restored: EngineClient,
  cluster: EngineClient | null,
  places: readonly (readonly [string, Place])[],
  mayLack: boolean,
): Promise<readonly Compared[]> {
  const found = places.map(async ([asked, place]) => {
    try {
      return await compared(restored, cluster, place, asked);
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
  place: Place,
  asked: string,
): Promise<readonly Compared[]> {
  // The name of a mount without a slash is not a secret, and must not restore the whole mount.
  if (isTree(place) && !asked.endsWith('/')) throw unknown(asked, true);
  const [before, now] = await Promise.all([pathsAt(restored, place), cluster ? pathsAt(cluster, place) : []]);
  const differences = await inTurns([...new Set([...before, ...now])].toSorted(), async (path) => {
    const [{ data: old }, now] = await Promise.all([
      storedAt(restored, place, path),
      cluster ? storedAt(cluster, place, path) : NOTHING,
    ]);
    if (old === null && now.data === null) return [];
    return [{ ...differenceOf(`${place.mount}${path}`, old, now.data), now }];
  });
  const found = differences.flat();
  if (found.length > 0) return found;
  throw unknown(
    asked,
    !isTree(place) && (await pathsAt(restored, { ...place, inside: `${place.inside}/` })).length > 0,
  );
}

function unknown(asked: string, isFolder: boolean): QuorateError {
  return new QuorateError(
    'QRT-SECRET-UNKNOWN',
    isFolder ? `${asked} is a directory` : `there is nothing at ${asked}, neither in the snapshot nor in the cluster`,
    isFolder ? `Write ${asked}/ for everything below it.` : 'Choose an older snapshot, or check the path.',
  );
}

/** A client with the operator's own rights. @throws QuorateError `QRT-SECRET-ACCESS` */
export async function clientOf(work: Convergence, token: string | undefined): Promise<EngineClient> {
  const { logins } = work.access;
  const address = await addressOf(work, assertLed(await situationNow(work)));
  if (token !== undefined) return (await logins.connect('operator', address)).withToken(token);
  try {
    return await logins.as('admin', address);
  } catch (error) {
    if (!(error instanceof EngineError) || ![400, 403].includes(error.status)) throw error;
    throw noAccess(`${work.spec.environment} has no role admin, and no token was given`, error);
  }
}

/** Turns the engine's refusal into an error that names the path. */
export function refused(path: string) {
  return (error: unknown): never => {
    if (!(error instanceof EngineError) || error.status !== 403) throw error;
    throw noAccess(`the token may not read everything at ${path}`, error);
  };
}

function noAccess(message: string, cause?: Error): QuorateError {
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

const MOST_NAMED = 5;

function existing(changed: readonly SecretDifference[]): QuorateError {
  const names = changed.slice(0, MOST_NAMED).map(({ path }) => path);
  const more = changed.length > MOST_NAMED ? ` and ${changed.length - MOST_NAMED} more` : '';
  return new QuorateError(
    'QRT-SECRET-EXISTS',
    `${names.join(', ')}${more} exist with other content than in the snapshot; nothing was changed`,
    '`quorate secret diff` lists the fields that differ. Add --overwrite to restore these as well.',
  );
}

const AT_ONCE = 16;

/** Runs `work` for every item, a few at a time; the results are in the order of the items. */
async function inTurns<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += AT_ONCE) {
    results.push(...(await Promise.all(items.slice(at, at + AT_ONCE).map(work))));
  }
  return results;
}
