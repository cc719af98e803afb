import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import * as z from 'zod';
import packageJson from '../../../package.json' with { type: 'json' };
import { initCommand } from '../../../src/cli/init.js';
import { writeUpgradeWorkflow } from '../../../src/cli/upgrade/workflow.js';
import { call } from '../../support/cli/called.js';
import { inPullRequest } from '../../support/review/pull-requests.js';

const workflow = z.object({
  on: z.strictObject({ pull_request: z.unknown(), merge_group: z.null() }),
  permissions: z.record(z.string(), z.string()),
  jobs: z.strictObject({
    review: z.looseObject({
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
    const example = ['docs/examples/workflow.yml', 'action.yml'].flatMap((file) => pinned(readFileSync(file, 'utf8')));
    const used = pinned(text);
    expect(used).toHaveLength(text.match(/uses:/g)?.length ?? 0);
    expect(used.filter((action) => !example.includes(action))).toEqual([]);
    expect(used.filter((action) => !/@[0-9a-f]{40} # v\d+\.\d+\.\d+$/.test(action ?? ''))).toEqual([]);
  });

  test('the job has no credential, runs for forks, and installs without scripts', async () => {
    const text = await written(lockFile, content);
    const { permissions, jobs } = workflow.parse(parse(text));
    const { steps, ...job } = jobs.review;
    expect([permissions, job.permissions]).toEqual([
      { contents: 'read' },
      { contents: 'read', 'pull-requests': 'write' },
    ]);
    expect(Object.keys(job)).toEqual(['permissions', 'name', 'runs-on', 'concurrency']);
    expect(steps.find(({ run }) => run)?.run).toContain(install);
    expect(steps[0]).toMatchObject({ with: { 'persist-credentials': false } });
    expect(inPullRequest(String(steps[0]?.with['fetch-depth']))).toBe('2');
    expect(text).not.toMatch(/secrets\.|vars\.|QUORATE_APPROVAL_KEY|actions\/cache/);
    expect(steps.at(-1)?.with['path']).toBe('review.json\nreview.html\n');
  });
});

test.each([
  { file: 'main.ts', text: "new Network(app, 'network');", isSkipped: true },
  { file: 'main.ts', text: "new Secrets(app, 'prod');", isSkipped: false },
  { file: 'stacks/prod.ts', text: 'export class ProdStack {}', isSkipped: false },
])('with $text in $file, the review is skipped without key files: $isSkipped', async ({ file, text, isSkipped }) => {
  mkdirSync(path.join(dir, 'stacks'));
  writeFileSync(path.join(dir, 'cdktf.json'), '{ "app": "node --import tsx main.ts" }');
  writeFileSync(path.join(dir, file), text);
  expect((await written('package-lock.json')).includes('|| exit 0')).toBe(isSkipped);
});

test('a branch cannot skip its review by removing the key files', async () => {
  const { steps } = workflow.parse(parse(await written('package-lock.json'))).jobs.review;
  const [guard] = steps.findLast(({ run }) => run)?.run?.split('\n') ?? [];
  const isReviewedAfter = (edit: string) => {
    const commit = 'git add --all; git -c user.name=test -c user.email=test@example.com commit -qm Edit --allow-empty';
    return (
      execFileSync('bash', ['-ec', `${edit}; ${commit}\n${guard}\necho yes`], { cwd: dir, encoding: 'utf8' }) !== ''
    );
  };
  const begin = 'git init -q; git -c user.name=test -c user.email=test@example.com commit -qm Begin --allow-empty';
  const edits = [
    `${begin}; rm -rf stacks/holders`,
    'mkdir stacks/holders; touch stacks/holders/a.asc',
    'rm -r stacks/holders',
  ];
  expect(edits.map(isReviewedAfter)).toEqual([false, true, true]);
});

describe('in a package of a repository', () => {
  const init = async (remote: string, ...args: string[]) => {
    const project = path.join(dir, 'packages/infra');
    mkdirSync(project, { recursive: true });
    writeFileSync(path.join(project, 'package.json'), '{}');
    writeFileSync(path.join(project, `quorate-${packageJson.version}.tgz`), '');
    writeFileSync(path.join(project, 'cdktf.json'), '{ "app": "node --import tsx src/app.ts", "output": "dist/tf" }');
    writeFileSync(path.join(dir, 'package-lock.json'), '');
    execFileSync('sh', ['-ec', 'git init --quiet; git config remote.origin.url "$0"', remote], { cwd: dir });
    const { exitCode, stdout, stderr } = await call(initCommand, project, ['--yes', '--no-install', ...args]);
    expect(exitCode, stderr).toBe(0);
    return stdout;
  };
  const read = (name: string) => readFileSync(path.join(dir, name), 'utf8');

  test.each(['azure', 'google'])('the workflow for %s is at the root, and runs in the package', async (platform) => {
    await init('git@github.com:gitlab-fans/infra.git', '--platform', platform);
    const { defaults, steps } = parse(read('.github/workflows/quorate.yml')).jobs.review;
    expect(defaults.run['working-directory']).toBe('packages/infra');
    expect(steps).toContainEqual({ run: 'npm ci --ignore-scripts', 'working-directory': '.' });
  });

  test('the printed imports and the ignored files fit the app', async () => {
    expect(await init('')).toContain("import { LabStack } from '../stacks/lab';");
    expect(read('packages/infra/.gitignore')).toContain('\ndist/tf/\n');
  });

  test.each(['git@gitlab.com:team/infra.git', 'https://gitlab.example.com/team/github.git'])(
    '%s gets a job for GitLab, once',
    async (remote) => {
      await init(remote);
      expect(parse(read('.gitlab-ci.yml'))['quorate-review'].script).toContain('--post gitlab');
      expect(existsSync(path.join(dir, '.github'))).toBe(false);
      expect(await init(remote)).not.toMatch(/wrote|include/);
    },
  );

  test('an existing pipeline stays, and the lines that include the job are printed', async () => {
    writeFileSync(path.join(dir, '.gitlab-ci.yml'), 'build: {}');
    expect(await init('git@code.example.com:team/infra.git')).toContain('include:\n  - local: .gitlab/quorate.yml');
    expect([read('.gitlab-ci.yml'), read('.gitlab/quorate.yml')]).toEqual([
      'build: {}',
      expect.stringContaining('--against'),
    ]);
  });
});

test.each([
  { hasBranch: false, requests: 0, expected: ['git push', 'gh pr create'] },
  { hasBranch: true, requests: 0, expected: ['gh pr create'] },
  { hasBranch: true, requests: 1, expected: [] },
])(
  'the upgrade workflow, with a branch: $hasBranch, and $requests pull requests, runs $expected',
  ({ hasBranch, requests, expected }) => {
    const { steps } = parse(readFileSync(path.join(dir, writeUpgradeWorkflow(dir, 'prod', false)), 'utf8')).jobs
      .upgrade;
    const programs = `jq() { echo changed; }
gh() { if [ "$2" = list ]; then echo ${requests}; else echo gh "$@"; fi; }
git() { if [ "$1" = ls-remote ]; then ${hasBranch}; else echo git "$@"; fi; }`;
    const printed = execFileSync('bash', ['-ec', `${programs}\n${steps.at(-1).run}`], { encoding: 'utf8' });
    expect(printed.match(/git push|gh pr create/g) ?? []).toEqual(expected);
  },
);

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
