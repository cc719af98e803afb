import { existsSync, readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import programs from '../../../../src/drivers/nspawn/programs.json' with { type: 'json' };
import { EVERYTHING } from '../../everything.js';

/** Where bases and the Node runtime are kept from run to run. */
export const CACHE = join(homedir(), '.cache', 'quorate');
export const BASES = join(CACHE, 'bases');
const onPath = (name: string) => ['/usr/bin', '/usr/sbin', '/bin', '/sbin'].some((dir) => existsSync(join(dir, name)));

/**
 * Whether tests boot real machines here. That needs root, and the programs that `quorate doctor` asks for. Making their
 * base takes a minute: if there is none yet, only CI and the long tier do that.
 */
export const HAS_MACHINES =
  process.getuid?.() === 0 &&
  Object.keys(programs).every(onPath) &&
  (EVERYTHING ||
    process.env['CI'] === 'true' ||
    (existsSync(BASES) && readdirSync(BASES).some((name) => !name.includes('draft'))));
