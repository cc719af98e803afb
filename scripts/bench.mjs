// `npm run bench [RUNS] [NAME…]`: the figures, as medians.
import { runQuorate, runTool } from './setup/child.mjs';
import { setUp } from './setup/setup.mjs';

await setUp();
const ENGINES = ['openbao@2.7.2', 'openbao@2.7.1', 'openbao@2.6.2', 'vault@1.21.4', 'vault@1.21.3', 'vault@1.19.0'];
const code = await runQuorate(['engine', 'fetch', ...ENGINES]);
process.exitCode = code === 0 ? await runTool('tsx', ['test/bench/main.ts', ...process.argv.slice(2)]) : code;
