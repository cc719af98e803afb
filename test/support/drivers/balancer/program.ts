import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const ENTRY = fileURLToPath(new URL('../../../../src/drivers/balancer/main.ts', import.meta.url));

/** Bundles the balancer's program into a directory, and returns its path. */
export async function balancerProgram(dir: string): Promise<string> {
  const outfile = join(dir, 'balancer.mjs');
  await build({ entryPoints: [ENTRY], outfile, bundle: true, platform: 'node', format: 'esm', target: 'node20' });
  return outfile;
}
