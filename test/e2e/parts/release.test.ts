import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import packageJson from '../../../package.json' with { type: 'json' };
import { reviewWorkflow } from '../../../src/cli/init/review-workflow.js';
import { writeUpgradeWorkflow } from '../../../src/cli/upgrade/workflow.js';
import { cacheDirectory } from '../../../src/lib/index.js';
import { CHECKOUT } from '../../support/package/project.js';
import { gitlabSchema } from '../../support/review/gitlab-schema.js';
import { SHELLCHECK } from '../../support/shell-scripts.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const ACTIONLINT = join(cacheDirectory(), 'actionlint-1.7.12/bin/actionlint');
const run = execa({ cwd: CHECKOUT, reject: false, all: true });
const filesIn = (dir: string) => readdirSync(join(CHECKOUT, dir)).map((name) => join(dir, name));

describe.runIf(process.env['CI'] || existsSync(ACTIONLINT))('the linters accept', () => {
  test('our workflows, and those that are generated', async () => {
    const dir = await temporaryDir();
    writeFileSync(join(dir, 'review.yml'), reviewWorkflow(dir, true).text);
    const deploy = { ci: { repository: 'github.com/a/b', branch: 'main' }, account: '1', region: 'eu-west-1' };
    writeFileSync(join(dir, 'deploy.yml'), reviewWorkflow(dir, false, deploy).text);
    const server = await temporaryDir();
    await execa('sh', ['-ec', 'git init; git remote add origin git@github.example.com:a/b.git'], { cwd: server });
    writeFileSync(join(dir, 'server.yml'), reviewWorkflow(server).text);
    const generated = [
      'server.yml',
      'review.yml',
      'deploy.yml',
      writeUpgradeWorkflow(dir, 'prod', true),
      writeUpgradeWorkflow(dir, 'own', false),
    ];
    const files = [
      ...filesIn('.github/workflows'),
      'docs/examples/workflow.yml',
      'docs/examples/deploy-to-servers.yml',
      ...generated.map((name) => join(dir, name)),
      join(server, writeUpgradeWorkflow(server, 'prod', true)),
    ];
    expect(await run(ACTIONLINT, ['-shellcheck', SHELLCHECK, ...files])).toMatchObject({ all: '', exitCode: 0 });
  });

  test("the generated GitLab jobs, by GitLab's schema", async () => {
    const [violationsOf, dir] = [await gitlabSchema(), await temporaryDir()];
    const deploy = { ci: { repository: 'gitlab.com/a/b', branch: 'trunk' }, account: '1', region: 'eu-west-1' };
    const texts = [reviewWorkflow(dir, false, deploy).text];
    writeFileSync(join(dir, '.gitlab-ci.yml'), 'unit: { tags: [docker] }');
    texts.push(reviewWorkflow(dir, true).text, reviewWorkflow(dir, false, deploy).text);
    for (const text of texts) {
      expect(violationsOf(parse(text))).toEqual([]);
      expect(violationsOf(parse(text.replace('exit_codes', 'exit_code')))).not.toEqual([]);
      const input = Object.values<{ script?: string }>(parse(text)).map(({ script = '' }) => `(:\n${script}\n)`);
      const options = ['--shell=bash', '--severity=warning', '-'];
      expect(await run(SHELLCHECK, options, { input: ['set -e', ...input].join('\n') })).toMatchObject({ all: '' });
    }
  });

  test('the scripts for CI, releases and trials', async () => {
    expect(await run(SHELLCHECK, ['.ci/run', 'scripts/release.sh', ...filesIn('scripts/trials')])).toMatchObject({
      all: '',
      exitCode: 0,
    });
  });
});

test('a release stops at a tag that is not the version', async () => {
  const refused = await run('bash', ['scripts/release.sh', 'v0.0.1', 'https://example.com/a', await temporaryDir()]);
  expect(refused).toMatchObject({ all: expect.stringContaining('the tag is v0.0.1'), exitCode: 1 });
});

test('a release stops before it packs anything if the support of a pin has ended', async () => {
  const out = await temporaryDir();
  const args = [`v${packageJson.version}`, 'https://example.com/a', out, '2040-01-01'];
  const refused = await run('bash', ['scripts/release.sh', ...args]);
  expect(refused).toMatchObject({ all: expect.stringMatching(/^OPENTOFU: .* is not supported after/m), exitCode: 1 });
  expect(readdirSync(out)).toEqual([]);
});
