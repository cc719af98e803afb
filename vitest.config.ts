import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { EVERYTHING } from './test/e2e/support/everything.js';
import { LongestFirst } from './test/e2e/support/longest-first.js';
import { ON_MACHINES } from './test/e2e/support/on-machines.js';
import { ON_OPENBAO, ON_VAULT_2 } from './test/e2e/support/repeated.js';
import { HAS_MACHINES } from './test/machines/nspawn/support/has-machines.js';
import { sharingAProcess } from './test/sharing.js';

// No test asks the vendors for their releases. Workers and the programs that they start inherit this.
process.env['QUORATE_ENGINE_NEWS'] = 'off';

/** Files at a time: two cores are what every machine has, and starved engines lose elections that no test is about. */
const WORKERS = 2;

const unit = { testTimeout: 120_000, expect: { poll: { timeout: 60_000 } }, maxWorkers: WORKERS };

const SHARING = sharingAProcess();

const e2e = {
  testTimeout: 600_000,
  hookTimeout: 600_000,
  maxWorkers: WORKERS,
  // After the unit tests, which compete with no engine then. One group, or a worker would idle at each project's end.
  sequence: { groupOrder: 1 },
};

/** Stacks are tested with the constructs as they are, not as they were last built. */
const resolve = { alias: { quorate: fileURLToPath(new URL('src/index.ts', import.meta.url)) } };

/** Suites of the end-to-end tests once more, with other labs. */
const again = (name: string, suites: readonly string[], env: Record<string, string>, groupOrder = 1) => ({
  resolve,
  test: {
    ...e2e,
    name,
    include: suites.map((suite) => `test/e2e/${suite}.test.ts`),
    env,
    sequence: { groupOrder },
  },
});
const openbao = again('openbao', ON_OPENBAO, { QUORATE_TEST_ENGINE: 'openbao' });
const vault2 = again('vault2', ON_VAULT_2, { QUORATE_TEST_ENGINE: 'vault2' });
const machines = again('machines', ON_MACHINES, { QUORATE_TEST_MACHINES: 'nspawn' }, 3);

/** An upgrade under clients keeps two cores busy. Beside another suite it takes twice as long, and its leader is deposed. */
const rollout = (engine: string) => {
  const project = again(`${engine}-rollout`, ['rollout'], { QUORATE_TEST_ENGINE: engine }, 2);
  return { ...project, test: { ...project.test, maxWorkers: 1 } };
};

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    // Sources are transformed once, and not in every run and worker again.
    experimental: { fsModuleCache: true },
    projects: [
      {
        resolve,
        test: { ...unit, name: 'unit', include: ['test/**/*.test.ts'], exclude: ['test/e2e/**', ...SHARING] },
      },
      { resolve, test: { ...unit, name: 'unit-shared', include: SHARING, isolate: false } },
      {
        resolve,
        test: { ...e2e, name: 'e2e', include: ['test/e2e/**/*.test.ts'], exclude: ['test/e2e/rollout.test.ts'] },
      },
      openbao,
      rollout('vault'),
      rollout('openbao'),
      ...(EVERYTHING ? [vault2, rollout('vault2')] : []),
      ...(EVERYTHING && HAS_MACHINES ? [machines] : []),
    ],
  },
});
