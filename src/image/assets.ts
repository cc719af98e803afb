import { existsSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * Directory of the built assets that are shipped with the provider. It is found from the location of this module: in that
 * directory itself, in the sources, in a bundle below `dist`, or in an installed package.
 *
 * @throws Error when they were not built.
 */
export function assetsDir(): string {
  let dir = path.dirname(fileURLToPath(import.meta.url));
  if (existsSync(path.join(dir, 'assets.json'))) return dir;
  while (!existsSync(path.join(dir, 'package.json')) && path.dirname(dir) !== dir) dir = path.dirname(dir);
  const assets = path.join(dir, 'dist', 'assets');
  if (existsSync(path.join(assets, 'assets.json'))) return assets;
  throw new Error(
    `The bundles are not built: expected ${assets}. Run \`npm run build\`; \`npm run up\` does so by itself.`,
  );
}
