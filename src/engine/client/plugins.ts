import * as z from 'zod';
import { dataOf } from './answer.js';
import { orNull } from './listing.js';
import { segment } from './path.js';
import type { Transport } from './transport.js';

/** Which plugin of the catalog is meant. */
interface PluginId {
  readonly type: string;
  readonly name: string;
  /** Null for the plugin without a version. */
  readonly version: string | null;
}

const listed = z.object({
  type: z.string(),
  name: z.string(),
  version: z.string(),
  builtin: z.boolean(),
  sha256: z.string().default(''),
});
const listBody = dataOf(z.object({ detailed: z.array(listed).default([]) }));

const entry = z.object({ builtin: z.boolean(), command: z.string(), sha256: z.string() });

/** The catalog of plugins, `sys/plugins/catalog`. */
export class PluginsApi {
  constructor(private readonly transport: Transport) {}

  /** The plugins that are not built in. Needs no `sudo`. */
  async external(): Promise<readonly (PluginId & { readonly sha256: string })[]> {
    const { detailed } = await this.transport.json({ method: 'GET', path: 'sys/plugins/catalog' }, listBody);
    return detailed
      .filter(({ builtin }) => !builtin)
      .map(({ type, name, version, sha256 }) => ({ type, name, version: version || null, sha256 }));
  }

  /**
   * How an external plugin is run; null if there is none. Needs `sudo`.
   *
   * @throws EngineError 500 when OpenBao does not have its file
   */
  async get(id: PluginId): Promise<z.infer<typeof entry> | null> {
    const request = { method: 'GET', path: pathOf(id), query: versionOf(id) } as const;
    const found = await orNull(this.transport.json(request, dataOf(entry)));
    return found?.builtin === false ? found : null;
  }

  /** The leader needs the file: it runs the plugin to ask for its version. Needs `sudo`. */
  register(plugin: PluginId & { readonly command: string; readonly sha256: string }): Promise<void> {
    const { command, sha256 } = plugin;
    const body = { command, sha256, ...versionOf(plugin) };
    return this.transport.send({ method: 'PUT', path: pathOf(plugin), body });
  }
}

function pathOf({ type, name }: PluginId): string {
  return `sys/plugins/catalog/${segment(type)}/${segment(name)}`;
}

function versionOf({ version }: PluginId): Record<string, string> {
  return version === null ? {} : { version };
}
