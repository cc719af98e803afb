// Turns a bundle in parts into CommonJS: esbuild only splits modules, and V8 only keeps the code of scripts.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { transform } from 'esbuild';

/** Writes the parts of a build with `write: false`, each as a script that requires the others. Returns the build. */
export async function asScripts(made) {
  const write = async ({ path, text }) => {
    const { code } = await transform(text, {
      format: 'cjs',
      target: 'node20',
      minify: true,
      supported: { 'dynamic-import': false },
      define: { 'import.meta.url': '__bundleUrl' },
    });
    const url = code.includes('__bundleUrl')
      ? "const __bundleUrl=require('node:url').pathToFileURL(__filename).href;"
      : '';
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `'use strict';${url}${code}`);
  };
  await Promise.all(made.outputFiles.map(write));
  return made;
}
