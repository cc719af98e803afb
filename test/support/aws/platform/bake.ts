import { join } from 'node:path';
import { nspawnBuilders } from '../../../../src/drivers/index.js';
import { acquireEngine } from '../../../../src/engine/index.js';
import { bakeMachineImage, ROOT_FILE, readImageInputs } from '../../../../src/image/index.js';
import { cacheDirectory } from '../../../../src/lib/cache-directory.js';

/** Bakes a machine image on this host from the assets of a checkout. Returns its digest and its root file system. */
export async function bakeHere(
  project: string,
  version: string,
  home = join(project, '.quorate'),
): Promise<{ digest: string; root: string }> {
  const assets = join(project, 'dist', 'assets');
  const release = { name: 'vault', version } as const;
  const baked = await bakeMachineImage({
    images: join(home, 'images'),
    cache: cacheDirectory(),
    assets,
    inputs: readImageInputs(assets, 'machine', { ...release, sha256: null }),
    acquire: () => acquireEngine(release, { enginesDir: join(assets, 'engines'), policy: 'lab' }),
    builders: nspawnBuilders,
    signal: new AbortController().signal,
  });
  return { digest: baked.digest, root: join(baked.path, ROOT_FILE) };
}
