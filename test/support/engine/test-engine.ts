import { existsSync, readdirSync } from 'node:fs';
import { engineCacheDir } from '../../../src/engine/acquire/cache/cache-dir.js';
import { acquireEngine } from '../../../src/engine/index.js';
import type { EngineName } from '../../../src/schema/index.js';
import { EVERYTHING } from '../everything.js';

/** An address at which nothing listens, because tests must not contact a vendor. */
const NO_VENDOR = 'http://127.64.203.9:9';

const CACHE = engineCacheDir();

/**
 * Whether tests that need this release of Vault run. Not every computer can have it without its vendor: `npm test` fetches
 * it in CI only.
 */
export const hasVault = (version: string): boolean =>
  process.env['CI'] === 'true' ||
  EVERYTHING ||
  (existsSync(CACHE) && readdirSync(CACHE).some((name) => name.startsWith(`vault-${version}-`)));
export const HAS_VAULT = hasVault('1.21.4');

/** Path of the engine that tests run. The first call acquires it, later ones take it from the cache. */
export async function testEngine(version = '1.21.4', name: EngineName = 'vault'): Promise<string> {
  const engine = await acquireEngine({ name, version }, { policy: 'lab', mirror: NO_VENDOR });
  return engine.path;
}
