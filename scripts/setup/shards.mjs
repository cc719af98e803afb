// The shards of the long tests: each directory of `test/long`, and the suites that `repeats.json` runs once more.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './child.mjs';

const LONG = join(root, 'test', 'long');

/** @type {Record<string, { suites: string[], env?: Record<string, string> }>} */
export const REPEATS = JSON.parse(readFileSync(join(LONG, 'repeats.json'), 'utf8'));

const directories = readdirSync(LONG, { withFileTypes: true }).filter((entry) => entry.isDirectory());

export const SHARDS = [...new Set([...directories.map(({ name }) => name), ...Object.keys(REPEATS)])].sort();
