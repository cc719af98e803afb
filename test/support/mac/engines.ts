import { copyFile, link, mkdir } from 'node:fs/promises';
import { cachePaths, engineCacheDir } from '../../../src/engine/acquire/cache/cache-dir.js';
import { writeStamp } from '../../../src/engine/acquire/cache/stamp.js';
import { recordInProject } from '../../../src/engine/acquire/lock/project-lock.js';
import { acquireEngine, enginePlatform, parseRelease } from '../../../src/engine/index.js';

/**
 * The simulated Mac cannot run the binaries of macOS. This locks those of Linux in a project under the platform of
 * macOS, and puts them into a cache.
 *
 * @param cache the project's `XDG_CACHE_HOME`: never the developer's
 * @param releases as `NAME@VERSION`
 */
export async function lendLinuxEngines(project: string, cache: string, releases: readonly string[]): Promise<void> {
  for (const release of releases.map(parseRelease)) {
    const { path, sha256 } = await acquireEngine(release, { policy: 'lab' });
    const artefact = { source: 'vendor', file: 'linux', sha256, engine_sha256: sha256 } as const;
    const entry = { ...release, platform: enginePlatform('darwin'), artefacts: [artefact] as [typeof artefact] };
    await recordInProject(project, { engines: [entry] });
    const paths = cachePaths(engineCacheDir({ XDG_CACHE_HOME: cache }), entry, 'vendor');
    await mkdir(paths.dir, { recursive: true });
    await link(path, paths.program).catch(() => copyFile(path, paths.program));
    await writeStamp(paths, artefact, sha256);
  }
}
