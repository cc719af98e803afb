// esbuild plugin: leaves out modules of this project from which nothing is used.
import { fileURLToPath } from 'node:url';

const SOURCES = fileURLToPath(new URL('../../src/', import.meta.url));

/** Marks what this plugin resolves by itself, so that it does not do so for ever. */
const RESOLVED = Symbol('resolved');

/**
 * No module of ours is imported only for what it does then. Without this promise, esbuild keeps each that an index.ts
 * names, and commands would load modules that they never call.
 */
export const pureSources = {
  name: 'pure-sources',
  setup(build) {
    build.onResolve({ filter: /^\./ }, async ({ path, pluginData, ...from }) => {
      if (pluginData === RESOLVED || !isOurs(from.importer)) return undefined;
      return { ...(await build.resolve(path, { ...from, pluginData: RESOLVED })), sideEffects: false };
    });
  },
};

/** Whether a file is part of this project, which a package manager may have put below a node_modules. */
export function isOurs(importer) {
  return importer.startsWith(SOURCES);
}
