import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { onTestFinished } from 'vitest';

const bundles = new Map<string, string>();

/** Bundles a script once for the current test. A bundle starts several times as fast as the sources do with tsx. */
export function bundled(script: URL): string {
  const known = bundles.get(script.href);
  if (known) return known;
  const dir = mkdtempSync(join(tmpdir(), 'quorate-script-'));
  onTestFinished(() => {
    bundles.delete(script.href);
    rmSync(dir, { recursive: true });
  });
  const outfile = join(dir, 'script.mjs');
  buildSync({
    entryPoints: [fileURLToPath(script)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    external: ['cpu-features', '*.node'],
    banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url);" },
  });
  bundles.set(script.href, outfile);
  return outfile;
}
