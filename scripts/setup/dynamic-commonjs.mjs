// esbuild plugin for bundles in parts: gives `await import()` of a CommonJS package the package's named exports.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const NAMESPACE = 'dynamic-commonjs';

/**
 * Gives a dynamically imported CommonJS package its named exports, as Node and bundles in one piece do. In a part of
 * its own, esbuild exports only the default. The names are only known when the package runs, so the part is a module
 * with a `then`: `await import()` returns what that resolves to.
 */
export const dynamicCommonJs = {
  name: NAMESPACE,
  setup(build) {
    build.onResolve({ filter: /^[^./]/ }, async ({ path, kind, importer, resolveDir, pluginData }) => {
      if (kind !== 'dynamic-import' || pluginData === NAMESPACE) return undefined;
      const found = await build.resolve(path, { kind, importer, resolveDir, pluginData: NAMESPACE });
      const isOurs = !found.external && found.errors.length === 0 && isCommonJs(found.path);
      return isOurs ? { path: found.path, namespace: NAMESPACE } : found;
    });
    build.onLoad({ filter: /.*/, namespace: NAMESPACE }, ({ path }) => ({
      contents: `
        const commonjs = require(${JSON.stringify(path)});
        export const then = (resolve) => resolve({ ...commonjs, default: commonjs });`,
      resolveDir: dirname(path),
    }));
  },
};

function isCommonJs(file) {
  if (/\.(mjs|json|wasm)$/.test(file)) return false;
  if (file.endsWith('.cjs')) return true;
  // Some packages for bundlers have ES modules with the same ending; bundlers look at the code.
  if (/^(import|export)[\s{*]/m.test(readFileSync(file, 'utf8'))) return false;
  for (let dir = dirname(file); ; dir = dirname(dir)) {
    const manifest = join(dir, 'package.json');
    if (existsSync(manifest)) return JSON.parse(readFileSync(manifest, 'utf8')).type !== 'module';
  }
}
