import { fileURLToPath } from 'node:url';
import { runWithCodeCache } from '../lib/index.js';

// Entry of `main.mjs`: runs the command proper, which is beside it.
runWithCodeCache(fileURLToPath(new URL('main.cjs', import.meta.url)), process.argv[2]);
