import { fileURLToPath } from 'node:url';
import { runWithCodeCache } from '../lib/index.js';

// Entry of `provider.mjs`: runs the provider proper, which is beside it.
runWithCodeCache(fileURLToPath(new URL('provider.cjs', import.meta.url)));
