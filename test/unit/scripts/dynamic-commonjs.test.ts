import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { build } from 'esbuild';
import { afterAll, expect, test } from 'vitest';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { asScripts } from '../../../scripts/setup/as-scripts.mjs';
// @ts-expect-error -- the same
import { dynamicCommonJs } from '../../../scripts/setup/dynamic-commonjs.mjs';

const dir = mkdtempSync(path.join(tmpdir(), 'dynamic-commonjs-'));
afterAll(() => rmSync(dir, { recursive: true }));

/** A package that was compiled from an ES module, and one that was not: their default exports work differently. */
const FORMS = {
  compiled: "Object.defineProperty(exports, '__esModule', { value: true }); exports.Name = class Name {};",
  plain: 'module.exports = { Name: class Name {} };',
};

test.for(Object.entries(FORMS))(
  'a %s CommonJS package that is imported dynamically has its named exports',
  async ([name, text]) => {
    const file = path.join(dir, `${name}.cjs`);
    writeFileSync(file, text);
    const made = await build({
      stdin: { contents: `export const load = () => import('${name}-package');`, resolveDir: dir },
      alias: { [`${name}-package`]: file },
      bundle: true,
      splitting: true,
      format: 'esm',
      platform: 'node',
      outdir: path.join(dir, name),
      outExtension: { '.js': '.cjs' },
      write: false,
      plugins: [dynamicCommonJs],
    });
    await asScripts(made);
    const { load } = createRequire(import.meta.url)(path.join(dir, name, 'stdin.cjs'));
    const { Name } = await load();
    expect(new Name()).toBeInstanceOf(Name);
  },
);
