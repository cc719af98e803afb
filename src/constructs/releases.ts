import {
  type EngineSystem,
  lockedPlugin,
  notLocked,
  type PluginRelease,
  platformFor,
  pluginName,
  releasedFile,
  releaseName,
  reportReleases,
} from '../engine/index.js';
import { lockedArtefacts } from '../image/index.js';
import type { Architecture } from '../schema/index.js';
import { type Engine, locationOf } from './engine.js';
import { type AnyPluginProps, type PluginFileProps, releaseOf } from './plugins.js';

/** What decides which releases a cluster needs. */
interface Needs {
  readonly stack: string;
  readonly engine: Engine;
  readonly plugins: readonly AnyPluginProps[];
  readonly architecture: Architecture;
  /** @default 'linux' */
  readonly system?: EngineSystem;
  /** Whether builds that the vendor did not make are accepted. */
  readonly isLab: boolean;
  readonly hasBase?: boolean;
}

/**
 * Looks the engine and the released plugins up in the locks. Synthesis never uses the network, and writes no lock.
 *
 * @returns the plugins, each with a file and a checksum
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` with the one command that records all that is missing
 * @internal
 */
export function resolveReleases(assets: string, needs: Needs): readonly PluginFileProps[] {
  const { stack, engine, architecture, system } = needs;
  const unlocked = new Set(isLocked(assets, needs) ? [] : [releaseName(engine)]);
  const plugins = needs.plugins.flatMap((props) => {
    if (props.path !== undefined || props.sha256 !== undefined || props.version === undefined)
      return [props as PluginFileProps];
    const release = releaseOf(props);
    const sha256 = lockedPlugin(release, architecture)?.plugin_sha256;
    if (sha256 === undefined) unlocked.add(pluginName(release));
    return sha256 === undefined ? [] : [withFile(props, release, sha256)];
  });
  const found = { stack, engine: engine.release, isFile: engine.file !== undefined, architecture, system };
  reportReleases({ ...found, hasBase: needs.hasBase, place: locationOf(engine), unlocked: [...unlocked] });
  if (unlocked.size > 0) throw notLocked([...unlocked], platformFor(architecture, system));
  return plugins;
}

function isLocked(assets: string, { engine, architecture, system, isLab }: Needs): boolean {
  if (engine.file) return true;
  return lockedArtefacts(assets, engine, platformFor(architecture, system)).some(
    ({ source = 'vendor' }) => isLab || source === 'vendor',
  );
}

/** A seal's plugin gets no version, so that the image is the same as with that binary given as a file. */
function withFile(props: AnyPluginProps, release: PluginRelease, sha256: string): PluginFileProps {
  const version = props.type === undefined ? undefined : props.version;
  return { ...props, version, path: releasedFile(release), sha256 } as PluginFileProps;
}
