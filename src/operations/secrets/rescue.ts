import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Convergence } from '../../cluster/index.js';
import type { EngineClient, KvMetadata } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import type { Preparation } from '../job/job.js';
import { refused } from './compare.js';
import { type Mounted, onceReady } from './mounted.js';
import { clientOf } from './restore.js';
import { copyVersions, locationOf, pathsAt } from './stored.js';

/** What was brought to where every node can read it. */
export interface SecretRescue {
  /** Path of the engine, with a slash at its end. */
  readonly engine: string;
  readonly secrets: number;
}

/** Where the engine is while it is replaced. A run that was interrupted left these behind, and the next one continues. */
const locationsOf = (path: string) => {
  const name = path.replace(/\/$/, '');
  return { path: `${name}/`, fresh: `${name}-rescued/`, former: `${name}-unsaved/` };
};
type Locations = ReturnType<typeof locationsOf>;

/**
 * Copies all secrets of a key-value engine, with their versions, into a new one that takes its place. Needed where only the
 * node that leads can read them; see `VersionedSecrets`.
 */
export function secretRescueJob(path: string, token: string | undefined): Preparation<SecretRescue> {
  return async () => {
    const locations = locationsOf(path);
    const copied = new Map<string, KvMetadata>();
    let secrets = 0;
    const withEngine = (use: (engine: EngineClient) => Promise<void>) => async (ctx: Convergence) =>
      await use(await clientOf(ctx, token)).catch(refused(path));
    return {
      steps: [
        {
          step: { type: 'copy-secrets', from: locations.path, to: locations.fresh },
          reason: 'a new engine stores its salt correctly; clients keep using the current one',
          run: withEngine(async (engine) => {
            const source = await sourceOf(engine, locations);
            if (source === null) return;
            await makeLike(engine, source, locations.fresh);
            secrets = await copyAll(engine, source.path, locations.fresh, copied);
          }),
        },
        {
          step: { type: 'replace-secrets', path: locations.path },
          reason: 'what was written meanwhile is copied first; clients are refused for that moment',
          run: withEngine(async (engine) => {
            const source = await sourceOf(engine, locations);
            if (source === null) return;
            if (source.path === locations.path) await move(engine, locations.path, locations.former);
            secrets = await copyAll(engine, locations.former, locations.fresh, copied);
            await move(engine, locations.fresh, locations.path);
          }),
        },
        {
          step: { type: 'remove-former-secrets', path: locations.path },
          reason: 'everything in it has been copied',
          run: withEngine(async (engine) => {
            if (locations.former in (await engine.mounts.list())) await engine.mounts.disable(locations.former);
          }),
        },
      ],
      conclude: async () => ({ engine: locations.path, secrets }),
    };
  };
}

/** The engine with the secrets; null when an interrupted run has already replaced it. */
async function sourceOf(engine: EngineClient, { path, former }: Locations): Promise<Mounted | null> {
  const mounts = await engine.mounts.list();
  const [present, moved] = [mounts[path], mounts[former]];
  if (present && moved) return null;
  const found = present ? { path, mount: present } : moved && { path: former, mount: moved };
  if (found && locationOf(mounts, found.path).kind === 'kv2') return found;
  throw new QuorateError(
    'QRT-SECRET-UNKNOWN',
    `there is no key-value engine of version 2 at ${path}`,
    'Write its path as `vault secrets list` shows it.',
  );
}

async function makeLike(engine: EngineClient, { path, mount }: Mounted, to: string): Promise<void> {
  if (!(to in (await engine.mounts.list()))) {
    const { description, config } = mount;
    await engine.mounts.enable(to, { type: 'kv', options: { version: '2' }, description, ...(config && { config }) });
  }
  const { max_versions, cas_required, delete_version_after } = (await engine.read(`${path}config`)) ?? {};
  await onceReady(() => engine.write(`${to}config`, { max_versions, cas_required, delete_version_after }));
}

/**
 * Copies one at a time: in a new engine, requests that meet could cause the very fault that this is about.
 *
 * @param copied what an earlier pass has copied, so that only what has changed since is copied again
 * @returns how many secrets there are
 */
async function copyAll(
  engine: EngineClient,
  from: string,
  to: string,
  copied: Map<string, KvMetadata>,
): Promise<number> {
  const [old, fresh] = [engine.kv2(from), engine.kv2(to)];
  const location = (mount: string) => ({ kind: 'kv2', mount, inside: '' }) as const;
  const paths = await pathsAt(engine, location(from));
  for (const path of await pathsAt(engine, location(to))) if (!paths.includes(path)) await fresh.remove(path);
  for (const path of paths) {
    const before = await old.metadata(path);
    if (before === null || isDeepStrictEqual(before, copied.get(path))) continue;
    await fresh.remove(path);
    await copyVersions(old, fresh, path, { data: null, version: null });
    copied.set(path, before);
  }
  return paths.length;
}

const MOVE_MS = 60_000;

/** Gives an engine another path. What it has in memory goes with it. */
async function move(engine: EngineClient, from: string, to: string): Promise<void> {
  const { data } = await engine.write('sys/remount', { from, to });
  const migration = async () => {
    const found = await engine.read(`sys/remount/status/${String(data?.['migration_id'])}`);
    const { status } = migrationState.parse(found).migration_info;
    return status === 'in-progress' ? undefined : status;
  };
  const status = await waitUntil(migration, { deadlineMs: MOVE_MS, intervalMs: 50 });
  if (status === 'success') return;
  throw new QuorateError(
    'QRT-SECRET-ACCESS',
    `the engine did not move ${from} to ${to}: ${status ?? 'it is still in progress'}`,
    "Run the command again: it continues where it stopped. The leader's log has the reason.",
  );
}

const migrationState = z.object({ migration_info: z.object({ status: z.string() }) });
