import path from 'node:path';
import { type BuildOptions, build } from 'esbuild';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { pureSources } from '../../../../scripts/setup/pure-sources.mjs';

const dir = import.meta.dirname;

const common: BuildOptions = {
  bundle: true,
  platform: 'node',
  target: 'node20',
  minify: true,
  logLevel: 'error',
  supported: { 'dynamic-import': false },
};

/** Bundles the toy provider as the real one is bundled: a launcher, and beside it one minified file. */
export async function bundleToyProvider(assets: string): Promise<void> {
  const launcher = path.resolve('src/provider/launch.ts');
  await build({
    ...common,
    entryPoints: [launcher],
    outfile: path.join(assets, 'provider.mjs'),
    format: 'esm',
    plugins: [pureSources],
  });
  const provider = path.join(dir, 'provider.ts');
  await build({ ...common, entryPoints: [provider], outfile: path.join(assets, 'provider.cjs'), format: 'cjs' });
}

/** Bundles the toy's cdktf app, so that it runs in a directory without node_modules. */
export async function bundleToyApp(outfile: string): Promise<void> {
  await build({ ...common, entryPoints: [path.join(dir, 'app.ts')], outfile, format: 'cjs' });
}
