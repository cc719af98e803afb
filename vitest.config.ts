import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { installAwsBindings } from './scripts/setup/dependencies.mjs';
import { LongestFirst } from './test/runner/longest-first.js';
import { sharingAProcess } from './test/runner/sharing.js';
import { provideTerraform } from './test/runner/terraform.js';
import { EVERYTHING } from './test/support/everything.js';

// No test asks the vendors for their releases. Workers and the programs that they start inherit this.
process.env['QUORATE_ENGINE_NEWS'] = 'off';
process.env['CHECKPOINT_DISABLE'] = '1';
// Without credentials, the AWS SDK would ask the metadata service of the computer that runs the tests.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

await installAwsBindings();
await provideTerraform();

/** An upgrade under clients keeps two cores busy. Beside another suite it takes twice as long, and its leader is deposed. */
const UPGRADE = 'test/integration/upgrade.test.ts';
/** It has such an upgrade too. It runs first, because it builds the stock system that later suites find in the cache. */
const SERVERS = 'test/e2e/servers.test.ts';
/** Beside other suites, their machines starve its emulator. */
const AWS = 'test/e2e/aws.test.ts';
/** CI has no time for these. The shards `parts` and `reviews` run them with all of their cases. */
const ONLY_LONG = [
  'agent/azure-seal',
  'agent/cloud',
  'agent/real-options',
  'image/machine/bake',
  'review/offline-edits',
].map((name) => `test/e2e/parts/${name}.test.ts`);
const COVERAGE = 'test/e2e/coverage.test.ts';

/**
 * Groups run one after the other. Tests often wait for elections and timeouts, so it takes three files to keep two cores
 * busy. With more, starved engines lose elections that no test is about.
 */
const group = (groupOrder: number, maxWorkers = 3) => ({ sequence: { groupOrder }, maxWorkers });

const QUICK = { testTimeout: 120_000, expect: { poll: { timeout: 60_000 } } };
const LABS = { ...QUICK, testTimeout: 600_000, hookTimeout: 600_000 };
/** Its labs need no seal server, and every computer can have it. */
const OPENBAO = { env: { QUORATE_TEST_ENGINE: 'openbao' } };

/** Stacks are tested with the constructs as they are, not as they were last built. */
const resolve = { alias: { quorate: fileURLToPath(new URL('src/index.ts', import.meta.url)) } };

/** `scripts/test.mjs` chooses projects by the part of their name before the last colon. */
const project = (name: string, include: string[], options: object) => ({
  resolve,
  test: { name, include, ...options },
});

/** Tests of single parts, of which most share a process. */
function parts(tier: string, directory: string, groupOrder: number, except: string[] = []) {
  const sharing = sharingAProcess(directory).filter((file) => !except.includes(file));
  const options = { ...QUICK, ...group(groupOrder) };
  return [
    project(`${tier}:shared`, sharing, { ...options, isolate: false, setupFiles: 'test/runner/restore-process.ts' }),
    project(`${tier}:isolated`, [`${directory}/**/*.test.ts`], { ...options, exclude: [...sharing, ...except] }),
  ];
}

const LAB = 'test/integration/lab.test.ts';

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    // Sources are transformed once, and not in every run and worker again.
    experimental: { fsModuleCache: true },
    projects: EVERYTHING
      ? // `test/runner/long` chooses the file and its settings.
        [project('long', ['test/**/*.test.ts'], LABS)]
      : [
          ...parts('unit', 'test/unit', 0),
          ...parts('integration', 'test/integration', 1, [LAB, UPGRADE]),
          project('integration:lab', [LAB], { ...LABS, ...OPENBAO, ...group(1) }),
          project('integration:upgrade', [UPGRADE], { ...LABS, ...OPENBAO, ...group(2, 1) }),
          project('e2e:servers', [SERVERS, AWS], { ...LABS, ...OPENBAO, ...group(3, 1) }),
          ...parts('e2e', 'test/e2e/parts', 4, ONLY_LONG),
          project('e2e:labs', ['test/e2e/*.test.ts'], {
            ...LABS,
            ...OPENBAO,
            ...group(4),
            exclude: [SERVERS, AWS, COVERAGE],
          }),
          project('e2e:coverage', [COVERAGE], { ...QUICK, ...group(5) }),
        ],
  },
});
