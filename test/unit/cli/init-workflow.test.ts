import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import * as z from 'zod';
import packageJson from '../../../package.json' with { type: 'json' };
import { initCommand } from '../../../src/cli/init.js';
import { call } from '../../support/cli/called.js';

const workflow = z.object({
  on: z.literal('pull_request'),
  permissions: z.record(z.string(), z.string()),
  jobs: z.strictObject({
    review: z.looseObject({
      if: z.string(),
      permissions: z.record(z.string(), z.string()),
      steps: z.array(
        z.looseObject({
          if: z.string().optional(),
          uses: z.string().optional(),
          run: z.string().optional(),
          with: z.record(z.string(), z.unknown()).default({}),
        }),
      ),
    }),
  }),
});

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(path.join(tmpdir(), 'init-workflow-'));
  writeFileSync(path.join(dir, 'package.json'), '{}');
});
afterEach(() => rmSync(dir, { recursive: true }));

/** The workflow that `quorate init` writes into a project with this lock file. */
async function written(lockFile: string, content = ''): Promise<string> {
  writeFileSync(path.join(dir, lockFile), content);
  const { exitCode, stderr } = await call(initCommand, dir, ['--yes', '--no-install']);
  expect(exitCode, stderr).toBe(0);
  return readFileSync(path.join(dir, '.github/workflows/quorate.yml'), 'utf8');
}

/** Actions with their commits and versions. */
const pinned = (text: string) => [...text.matchAll(/uses: ([\w/-]+@\S+ # v[\d.]+)/g)].map(([, action]) => action);

describe.each([
  ['package-lock.json', '', 'npm ci --ignore-scripts'],
  ['pnpm-lock.yaml', '', 'pnpm install --frozen-lockfile --ignore-scripts'],
  ['yarn.lock', '# yarn lockfile v1\n', 'yarn install --frozen-lockfile --ignore-scripts'],
  ['yarn.lock', '__metadata:\n  version: 8\n', 'yarn install --immutable --mode=skip-build'],
])('the workflow of a project with %s keeps to the guide on strangers:', (lockFile, content, install) => {
  test('actions are pinned by commit, to those of the example that the guide names', async () => {
    const text = await written(lockFile, content);
    const example = pinned(readFileSync('docs/examples/workflow.yml', 'utf8'));
    const used = pinned(text);
    expect(used).toHaveLength(text.match(/uses:/g)?.length ?? 0);
    expect(used.filter((action) => !example.includes(action))).toEqual([]);
    expect(used.filter((action) => !/@[0-9a-f]{40} # v\d+\.\d+\.\d+$/.test(action ?? ''))).toEqual([]);
  });

  test('credentials need no environment, are for branches of the repository, and follow the installation', async () => {
    const { permissions, jobs } = workflow.parse(parse(await written(lockFile, content)));
    const { steps, ...job } = jobs.review;
    expect(permissions).toEqual({ contents: 'read' });
    expect(job).toMatchObject({
      if: 'github.event.pull_request.head.repo.full_name == github.repository',
      permissions: { contents: 'read', 'pull-requests': 'write', 'id-token': 'write' },
    });
    expect(job).not.toHaveProperty('environment');
    const installation = steps.findIndex(({ run }) => run?.endsWith(install));
    const credentials = steps.findIndex(({ uses }) => uses?.startsWith('aws-actions/configure-aws-credentials@'));
    expect(installation).toBeGreaterThan(0);
    expect(credentials).toBeGreaterThan(installation);
    expect(steps[credentials]?.with).toMatchObject({ 'role-to-assume': '${{ vars.AWS_ROLE }}' });
  });

  test('the checkout keeps no token, no step has the approval key, and no plan leaves the job', async () => {
    const text = await written(lockFile, content);
    const { steps } = workflow.parse(parse(text)).jobs.review;
    expect(steps[0]).toMatchObject({ with: { 'persist-credentials': false } });
    expect(text).not.toMatch(/secrets\.|QUORATE_APPROVAL_KEY|upload-artifact|actions\/cache/);
    expect(steps.at(-1)).toMatchObject({ if: 'always()', run: 'git clean -ffdxq' });
  });
});

test.each([
  ['git+https://example.org/team/quorate.git#v0.2.0', true],
  ['git+ssh://git@example.org/team/quorate.git', true],
  ['github:team/quorate', true],
  ['team/quorate#main', true],
  ['file:vendor/quorate-0.3.0.tgz', false],
  ['https://example.org/quorate-0.3.0.tgz', false],
  ['^0.2.0', false],
])('Quorate from %s is replaced by an archive that a workflow can install: %s', async (spec, isReplaced) => {
  writeFileSync(path.join(dir, 'package.json'), JSON.stringify({ dependencies: { quorate: spec } }));
  writeFileSync(path.join(dir, `quorate-${packageJson.version}.tgz`), '');
  const { exitCode, stderr } = await call(initCommand, dir, ['--yes', '--no-install']);
  expect(exitCode, stderr).toBe(0);
  expect(stderr.includes(`./quorate-${packageJson.version}.tgz`)).toBe(isReplaced);
});

test('an archive outside the project, which a workflow does not have, is reported', async () => {
  writeFileSync(path.join(dir, 'package.json'), '{ "dependencies": { "quorate": "file:../quorate-0.3.0.tgz" } }');
  const { stdout } = await call(initCommand, dir, ['--yes', '--no-install']);
  expect(stdout).toContain('move it into the project');
});
