import { type EngineClient, EngineError, type Mount } from '../../engine/index.js';
import type { CataloguePlugin } from '../../schema/index.js';

/** An external plugin of a cluster that Quorate did not create. */
export interface ForeignPlugin {
  readonly type: string;
  readonly name: string;
  readonly version: string | null;
  /** Null when the token may not read it. */
  readonly command: string | null;
  readonly sha256: string;
}

/**
 * The external plugins that the cluster needs: those that its mounts run, and with a database engine all for
 * databases, because only the connections say which they use.
 */
export async function neededPlugins(engine: Pick<EngineClient, 'mounts' | 'auth' | 'plugins'>) {
  const [secret, auth] = await Promise.all([engine.mounts.list(), engine.auth.list()]);
  const hasDatabases = Object.values(secret).some(({ type }) => type === 'database');
  const catalogue = hasDatabases ? ((await unlessRefused(engine.plugins.external())) ?? []) : [];
  const all = [...runBy('secret', secret), ...runBy('auth', auth), ...catalogue.filter(isDatabase)];
  const distinct = new Map(all.map((plugin) => [JSON.stringify(plugin), plugin]));
  return await Promise.all(
    [...distinct.values()].map(async (plugin): Promise<ForeignPlugin> => {
      const entry = await unlessRefused(engine.plugins.get(plugin));
      // A new leader runs what the catalog says, also where a mount was not reloaded since.
      return { ...plugin, command: entry?.command ?? null, sha256: entry?.sha256 || plugin.sha256 };
    }),
  );
}

/** Those that an image does not have as the cluster's catalog names them. */
export function lackedByImage(needed: readonly ForeignPlugin[], image: readonly CataloguePlugin[]): ForeignPlugin[] {
  const fields = ['type', 'name', 'version', 'command', 'sha256'] as const;
  return needed.filter((plugin) => !image.some((ours) => fields.every((field) => ours[field] === plugin[field])));
}

/** The plugin as an entry of `image.plugins`. */
export function stackEntry({ type, name, version, command, sha256 }: ForeignPlugin): string {
  const fields = { type, name, version, command: command ?? '…', path: `plugins/${command ?? '…'}`, sha256 };
  const written = Object.entries(fields).flatMap(([field, value]) => (value === null ? [] : [`${field}: '${value}'`]));
  return `{ ${written.join(', ')} }`;
}

function runBy(type: string, mounts: Readonly<Record<string, Mount>>): Omit<ForeignPlugin, 'command'>[] {
  return Object.values(mounts).flatMap(({ type: name, running_plugin_version: version, running_sha256: sha256 }) =>
    sha256 ? [{ type, name, version: version || null, sha256 }] : [],
  );
}

function isDatabase({ type }: Pick<ForeignPlugin, 'type'>): boolean {
  return type === 'database';
}

function unlessRefused<T>(answer: Promise<T>): Promise<T | null> {
  return answer.catch((error: unknown) => {
    if (error instanceof EngineError && error.status === 403) return null;
    throw error;
  });
}
