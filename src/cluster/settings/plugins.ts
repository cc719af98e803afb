import { type EngineClient, EngineError } from '../../engine/index.js';
import { type CataloguePlugin, pluginLabel, QuorateError } from '../../schema/index.js';
import { type ClusterSpec, membersOf } from '../spec/cluster-spec.js';
import type { Setting } from './setting.js';

/** Whether all of these members are machines of the stack, and so have the plugins of its image. */
export function haveTheImage(spec: ClusterSpec, members: readonly string[]): boolean {
  const wanted = membersOf(spec).map(({ machine_id }) => machine_id);
  return members.every((id) => wanted.includes(id));
}

/**
 * A setting that needs a plugin of the stack's image. It waits until the last machine of another image has left: such
 * a leader could not run the plugin, and a rollout that is rolled back must not leave anything that needs it.
 */
export function needingPlugin(spec: ClusterSpec, setting: Setting): Setting {
  return {
    ...setting,
    differs: async (engine) => {
      const members = (await engine.raft.configuration()).map(({ node_id }) => node_id);
      return haveTheImage(spec, members) ? await setting.differs(engine) : null;
    },
  };
}

/**
 * The image's plugins in the engine's catalog. OpenBao could register them from its configuration, but a node that
 * fails at that does not unseal, and each new leader would remove the versions that only other images have.
 */
export function pluginSettings(spec: ClusterSpec): readonly Setting[] {
  return (spec.image_plugins ?? []).map((plugin) =>
    needingPlugin(spec, {
      what: `plugin ${pluginLabel(plugin)}`,
      differs: (engine) => differenceOf(engine, plugin),
      mend: (engine) => register(engine, plugin),
    }),
  );
}

const OTHER_PROGRAM = 'is registered with a different binary';

async function differenceOf(engine: EngineClient, plugin: CataloguePlugin): Promise<string | null> {
  try {
    const present = await engine.plugins.get(plugin);
    if (present === null) return 'is not registered';
    return present.command === plugin.command && present.sha256 === plugin.sha256 ? null : OTHER_PROGRAM;
  } catch (error) {
    if (error instanceof EngineError && error.message.includes('validating the command path')) return OTHER_PROGRAM;
    throw error;
  }
}

async function register(engine: EngineClient, plugin: CataloguePlugin): Promise<void> {
  await engine.plugins.register(plugin).catch((error: unknown) => {
    const isRefusal = error instanceof EngineError && [400, 500].includes(error.status);
    throw isRefusal ? notRegistered(plugin, error.message.replaceAll(/\s+/g, ' ').trim()) : error;
  });
  // The engine files a plugin under the version that the plugin reports.
  if (plugin.version === null && (await engine.plugins.get(plugin)) === null) {
    throw notRegistered(plugin, 'it reports a version, and the stack specifies none');
  }
}

function notRegistered(plugin: CataloguePlugin, why: string): QuorateError {
  return new QuorateError(
    'QRT-PLUGIN-REFUSED',
    `the engine does not register the plugin ${pluginLabel(plugin)}: ${why}`,
    'In `image.plugins`, give it the type and the version that it was released with, and deploy again. The cluster serves meanwhile.',
  );
}
