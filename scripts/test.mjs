// `npm test`, `test:e2e`, `test:long` and `test:all`: all set-up that a tier needs, then its tests.
// Further arguments follow `--`. They are vitest's, except in the long tier, which has its own runner.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run, runTool } from './setup/child.mjs';
import { setUp } from './setup/setup.mjs';
import { installFor } from './setup/test-programs.mjs';

const PROJECTS = { quick: ['unit', 'integration'], e2e: ['e2e'] };

const given = process.argv.slice(2);
const asked = given[0] === '--tier' ? given.splice(0, 2)[1] : 'quick';

await setUp();
for (const tier of asked === 'all' ? ['quick', 'e2e', 'long'] : [asked]) {
  const code = tier === 'long' ? await testLong() : (await installFor(tier)) || (await test(tier));
  process.exitCode ||= code;
}

function testLong() {
  const args = asked === 'all' ? ['--all'] : given;
  return run(process.execPath, ['--import', 'tsx', 'test/runner/long/main.ts', ...args]);
}

async function test(tier) {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-tests-'));
  const isWhole = given.every((option) => /^--(reporter|outputFile)\b.*=/.test(option));
  const env = isWhole ? { QUORATE_TEST_COMMANDS: join(dir, 'commands') } : {};
  const chosen = PROJECTS[tier].map((name) => `--project=${name}:*`);
  const tested = await runTool('vitest', ['run', ...chosen, ...given], { env });
  rmSync(dir, { recursive: true });
  const complete = await runTool('tsx', ['test/runner/prerequisites.ts', tier], { env });
  return tested || complete;
}
