// `npm test`, `test:e2e`, `test:long SHARD…` and `test:all`: all set-up that a tier needs, then its tests.
// Further arguments are vitest's, and follow `--`.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runTool } from './setup/child.mjs';
import { setUp } from './setup/setup.mjs';
import { SHARDS } from './setup/shards.mjs';
import { installFor } from './setup/test-programs.mjs';

const given = process.argv.slice(2);
const asked = given[0] === '--tier' ? given.splice(0, 2)[1] : 'quick';
const shards = asked === 'all' ? SHARDS : [];
while (asked === 'long' && SHARDS.includes(given[0])) shards.push(given.shift());
if (asked === 'long' && shards.length === 0) {
  process.stderr.write(`Name a shard: npm run test:long NAME\n${SHARDS.map((name) => `  ${name}\n`).join('')}`);
  process.exit(2);
}

const TIERS = {
  quick: { projects: ['unit', 'integration'] },
  e2e: { projects: ['e2e'] },
  long: { projects: shards.map((name) => `long:${name}`), variables: { QUORATE_TEST_ALL: '1' } },
};

await setUp();
for (const tier of asked === 'all' ? Object.keys(TIERS) : [asked]) {
  const code = (await installFor(tier)) || (await test(tier));
  process.exitCode ||= code;
}

async function test(tier) {
  const { projects, variables } = TIERS[tier];
  const dir = mkdtempSync(join(tmpdir(), 'quorate-tests-'));
  const isWhole = given.every((option) => /^--(reporter|outputFile)\b.*=/.test(option));
  const env = { ...variables, ...(isWhole && { QUORATE_TEST_COMMANDS: join(dir, 'commands') }) };
  const chosen = projects.map((name) => `--project=${name}:*`);
  const tested = await runTool('vitest', ['run', ...chosen, ...given], { env });
  rmSync(dir, { recursive: true });
  const complete = await runTool('tsx', ['test/runner/prerequisites.ts', tier], { env });
  return tested || complete;
}
