import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { type EngineClient, EngineError, type Mount } from '../../engine/index.js';

type Data = Readonly<Record<string, unknown>>;

/** What a path points to: a version 2 key-value mount, or anything else that can be read and written. */
export interface Location {
  readonly kind: 'kv2' | 'plain';
  /** With a trailing slash; empty for a path that is in no secrets engine, such as a policy. */
  readonly mount: string;
  /** Path below the mount. Empty or with a trailing slash, it means everything below it. */
  readonly inside: string;
}

/** The location of a path as clients write it, for example `secret/app/db`. */
export function locationOf(mounts: Readonly<Record<string, Mount>>, path: string): Location {
  const clean = path.replace(/^\/+/, '');
  const mount = Object.keys(mounts)
    .filter((name) => `${clean}/`.startsWith(name))
    .reduce((longest, name) => (name.length > longest.length ? name : longest), '');
  const { type, options } = mounts[mount] ?? {};
  const kind = (type === 'kv' || type === 'generic') && options?.['version'] === '2' ? 'kv2' : 'plain';
  return { kind, mount, inside: clean.slice(mount.length) };
}

export const isTree = ({ inside }: Location): boolean => inside === '' || inside.endsWith('/');

/** The path itself, or all paths below it; relative to the mount, without a leading slash. */
export async function pathsAt(engine: EngineClient, location: Location): Promise<readonly string[]> {
  if (!isTree(location)) return [location.inside];
  const { kind, mount } = location;
  const found: string[] = [];
  const dirs = [location.inside];
  for (let dir = dirs.pop(); dir !== undefined; dir = dirs.pop()) {
    const names = await (kind === 'kv2' ? engine.kv2(mount).list(dir) : engine.list(`${mount}${dir}`));
    for (const name of names) (name.endsWith('/') ? dirs : found).push(`${dir}${name}`);
  }
  return found.toSorted();
}

/** What is at a path. */
export interface Stored {
  /** Null if there is none, and for a secret whose current version was deleted. */
  readonly data: Data | null;
  /** Of a version 2 key-value secret with data. */
  readonly version: number | null;
}

export async function storedAt(engine: EngineClient, { kind, mount }: Location, path: string): Promise<Stored> {
  if (kind === 'kv2') return (await engine.kv2(mount).get(path)) ?? { data: null, version: null };
  return { data: await engine.read(`${mount}${path}`), version: null };
}

/** How a path differs from the snapshot. Never contains a value. */
export interface SecretDifference {
  readonly path: string;
  /** `missing`: only in the snapshot; `added`: only in the cluster; `unknown`: equal as far as it can be read. */
  readonly state: 'missing' | 'changed' | 'same' | 'added' | 'unknown';
  /** Names of the fields that differ. */
  readonly keys: readonly string[];
}

/** Compares the data of the snapshot with the current data. Null means no data; only one of them may be null. */
export function differenceOf(path: string, before: Data | null, now: Data | null): SecretDifference {
  const keys = [...new Set([...Object.keys(before ?? {}), ...Object.keys(now ?? {})])]
    .filter((key) => !isDeepStrictEqual(before?.[key], now?.[key]))
    .toSorted();
  const state = now === null ? 'missing' : before === null ? 'added' : keys.length > 0 ? 'changed' : 'same';
  return { path, state, keys };
}

/** OpenBao refuses a request with more than 1,000 strings, names of fields included (`max_request_json_strings`). */
const MOST_STRINGS = 500;

const capabilities = z.record(z.string(), z.unknown());

/** Whether the client's token may write all of these. */
export async function mayWrite(
  engine: EngineClient,
  { kind, mount }: Location,
  paths: readonly string[],
): Promise<boolean> {
  const full = paths.flatMap((path) =>
    kind === 'kv2' ? [`${mount}data/${path}`, `${mount}metadata/${path}`] : [`${mount}${path}`],
  );
  for (let from = 0; from < full.length; from += MOST_STRINGS) {
    const asked = full.slice(from, from + MOST_STRINGS);
    const { data } = await engine.write('sys/capabilities-self', { paths: asked });
    const granted = capabilities.parse(data);
    if (!asked.every((path) => [granted[path]].flat().some((one) => one === 'root' || one === 'update'))) return false;
  }
  return true;
}

/**
 * Writes a path of the snapshot's copy back into the cluster. A key-value secret that does not exist any more gets all
 * its versions, oldest first, and its settings. If it exists, the old data becomes its newest version.
 *
 * @param observed what the cluster had when it was compared with the snapshot
 * @throws ChangedMeanwhile when somebody has changed it since then; it is left as it is
 */
export async function writeBack(
  copy: EngineClient,
  cluster: EngineClient,
  location: Location,
  path: string,
  observed: Stored,
): Promise<void> {
  const { kind, mount } = location;
  if (kind === 'plain' || observed.version === null) {
    // Only key-value secrets have versions: for anything else a moment remains between this read and the write.
    if (!isDeepStrictEqual((await storedAt(cluster, location, path)).data, observed.data)) throw new ChangedMeanwhile();
  }
  if (kind === 'plain') {
    await cluster.write(`${mount}${path}`, (await copy.read(`${mount}${path}`)) ?? {});
    return;
  }
  await copyVersions(copy.kv2(mount), cluster.kv2(mount), path, observed).catch((error: unknown) => {
    if (error instanceof EngineError && error.says('check-and-set')) throw new ChangedMeanwhile();
    throw error;
  });
}

/** Somebody has changed the secret after it was compared. */
export class ChangedMeanwhile extends Error {
  override readonly name = 'ChangedMeanwhile';
}

type Kv2 = ReturnType<EngineClient['kv2']>;

/** Copies a secret with all its versions and settings; only its newest data if it exists there. */
export async function copyVersions(from: Kv2, to: Kv2, path: string, observed: Stored): Promise<void> {
  const [before, now] = [await from.metadata(path), await to.metadata(path)];
  if (before === null) return;
  if (now !== null) {
    const secret = await from.get(path);
    if (secret) await to.put(path, secret.data, { cas: observed.version ?? now.current_version });
    return;
  }
  let cas = 0;
  for (const version of readable(before.versions)) {
    const secret = await from.get(path, { version });
    if (secret) cas = await to.put(path, secret.data, { cas });
  }
  const { custom_metadata, max_versions, cas_required, delete_version_after } = before;
  await to.putMetadata(path, {
    max_versions,
    cas_required,
    delete_version_after,
    custom_metadata: custom_metadata ?? {},
  });
}

/** Versions that still have their data, oldest first. */
function readable(versions: Readonly<Record<string, { destroyed: boolean; deletion_time: string }>>): number[] {
  return Object.entries(versions)
    .filter(([, { destroyed, deletion_time }]) => !destroyed && !(Date.parse(deletion_time) <= Date.now()))
    .map(([version]) => Number(version))
    .toSorted((a, b) => a - b);
}
