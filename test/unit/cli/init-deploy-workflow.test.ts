import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { ciOf } from '../../../src/cli/init/repository-identity.js';
import { reviewWorkflow } from '../../../src/cli/init/review-workflow.js';
import { pipelineOf } from '../../support/review/gitlab-pipelines.js';

const ROLE = 'arn:aws:iam::123456789012:role/quorate-prod-deployer';
const COMMIT = 'git -c user.name=test -c user.email=test@example.com commit -qm Edit --allow-empty';

let dir: string;
const sh = (script: string, ...args: string[]) =>
  execFileSync('sh', ['-ec', script, 'sh', ...args], { cwd: dir, encoding: 'utf8' }).trim();
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'deploy-workflow-'));
  sh('git init -q -b main');
});
afterEach(() => rmSync(dir, { recursive: true }));

const workflowFor = (repository: string) =>
  reviewWorkflow(dir, false, { ci: { repository, branch: 'main' }, account: '123456789012', region: 'eu-west-1' });

/** Runs a job's script with this function in place of npm. */
const run = (script: string, npm: string, env: Readonly<Record<string, string>>) =>
  spawnSync('bash', ['--norc', '-ec', `npm() { [ "$1" != ci ] || return 0; shift 5; ${npm}; }\n${script}`], {
    cwd: dir,
    env: { PATH: process.env['PATH'], ...env },
    encoding: 'utf8',
  });

describe('the repository', () => {
  test.each([
    ['git@github.com:acme/infra.git', 'github.com/acme/infra'],
    ['https://user:a-token@GitHub.com/Acme/infra/', 'github.com/Acme/infra'],
    ['ssh://git@ssh.github.com:443/acme/infra.git', 'github.com/acme/infra'],
    ['git@github.com:37signals/infra', 'github.com/37signals/infra'],
    ['git@github.com:42/infra', 'github.com/42/infra'],
    ['ssh://git@gitlab.example.com:2222/acme/ops/infra.git', 'gitlab.example.com/acme/ops/infra'],
    ['https://gitlab.example.com:8443/acme/infra.git', undefined],
    ['git@github.example.com:acme/infra.git', undefined],
    ['git@bitbucket.org:acme/infra.git', undefined],
    ['/srv/git/infra.git', undefined],
  ])('of %s is %s', async (url, repository) => {
    sh('git remote add origin "$1"', url);
    expect(await ciOf(dir)).toEqual(repository && { repository, branch: 'main' });
  });

  test('is unknown without a remote', async () => {
    expect(await ciOf(dir)).toBeUndefined();
  });

  test("has the remote's default branch, and never a feature branch that is checked out", async () => {
    sh(`git remote add origin git@github.com:acme/infra.git; ${COMMIT}; git switch -qc feature`);
    expect((await ciOf(dir))?.branch).toBe('main');
    sh('git update-ref refs/remotes/origin/trunk HEAD');
    expect(await ciOf(dir)).toBeUndefined();
    sh('git symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/trunk');
    expect((await ciOf(dir))?.branch).toBe('trunk');
  });
});

describe('on GitHub', () => {
  const workflow = () => parse(workflowFor('github.com/acme/infra').text);

  test('only a job that a person starts on the branch gets the role, and nothing cancels it', () => {
    const { on, permissions, jobs } = workflow();
    expect(Object.keys(on)).toEqual(['pull_request', 'merge_group', 'workflow_dispatch']);
    expect([permissions, jobs.review.permissions, jobs.deploy.permissions].map((one) => one['id-token'])).toEqual([
      undefined,
      undefined,
      'write',
    ]);
    expect(jobs.deploy).toMatchObject({
      if: "github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/main'",
      concurrency: { 'cancel-in-progress': false },
    });
    // An environment would replace the branch in the subject.
    expect(jobs.deploy).not.toHaveProperty('environment');
    expect(jobs.deploy.steps.at(-2).with).toMatchObject({ 'role-to-assume': ROLE, 'role-duration-seconds': 21_600 });
    expect(jobs.deploy.steps.at(-1).run).toContain('deploy prod --approved review.json');
  });

  test.each([
    ['qrf2:a', 'qrf2:a', 0],
    ['qrf2:a', 'qrf2:b', 1],
    ['qrf2:a', '*', 1],
    ['', '', 1],
  ])('with the review %j and the approval %j, the step before the role exits with %i', (found, approved, code) => {
    const { status } = run(workflow().jobs.deploy.steps.at(-3).run, 'echo "$FOUND"; return 3', {
      FOUND: found,
      APPROVED: approved,
    });
    expect(status).toBe(code);
  });

  test('an existing workflow that only reviews is reported', () => {
    mkdirSync(join(dir, '.github/workflows'), { recursive: true });
    const adviceWith = ({ path, text }: ReturnType<typeof reviewWorkflow>) => {
      writeFileSync(join(dir, path), text);
      return workflowFor('github.com/acme/infra').advice;
    };
    expect(adviceWith(reviewWorkflow(dir))).toEqual([expect.stringContaining('no job that deploys')]);
    expect(adviceWith(workflowFor('github.com/acme/infra'))).toEqual([]);
  });
});

describe('on GitLab', () => {
  const jobs = () => parse(workflowFor('gitlab.com/acme/infra').text);

  test('beside an existing pipeline, the deploy is offered after a review that cannot fail the branch', () => {
    const existing = 'stages: [verify]\nunit: { stage: verify, script: a }';
    writeFileSync(join(dir, '.gitlab-ci.yml'), existing);
    const merge = { CI_PIPELINE_SOURCE: 'push', CI_COMMIT_BRANCH: 'main', CI_DEFAULT_BRANCH: 'main' };
    expect(pipelineOf({ ...parse(existing), ...jobs() }, merge).join(' ')).toBe(
      'unit quorate-review? quorate-baseline quorate-deploy?',
    );
  });

  test('a person starts the deploy, which is the only job with a token', () => {
    expect(jobs()['quorate-review']).not.toHaveProperty('id_tokens');
    expect(jobs()['quorate-deploy']).toMatchObject({
      rules: [{ if: expect.stringContaining("$CI_COMMIT_BRANCH == 'main'"), when: 'manual' }],
      needs: ['quorate-review'],
      resource_group: 'quorate-prod',
      interruptible: false,
    });
  });

  test('the deploy signs in with the token alone, and leaves no file', () => {
    const show =
      'printenv AWS_WEB_IDENTITY_TOKEN_FILE AWS_ROLE_ARN; cat "$AWS_WEB_IDENTITY_TOKEN_FILE"; echo "$AWS_ACCESS_KEY_ID"';
    const env = { QUORATE_ID_TOKEN: 'a-token', AWS_ACCESS_KEY_ID: 'stored' };
    const [file = '', ...rest] = run(jobs()['quorate-deploy'].script, show, env).stdout.trim().split('\n');
    expect(rest).toEqual([ROLE, 'a-token']);
    expect(existsSync(file)).toBe(false);
  });

  test('the review compares with the target of a merge request, or with the branch before the push', () => {
    const [first = '', second = ''] = [1, 2, 3].map(() => sh(`${COMMIT}; git rev-parse HEAD`));
    const reviewed = (env: Record<string, string>) => run(jobs()['quorate-review'].script, 'echo "$@"', env).stdout;
    const afterPush = (before: string) => reviewed({ CI_COMMIT_BRANCH: 'main', CI_COMMIT_BEFORE_SHA: before });
    const request = { CI_MERGE_REQUEST_IID: '7', CI_MERGE_REQUEST_DIFF_BASE_SHA: first };
    expect(reviewed(request)).toContain(`--against ${first} --post gitlab --out`);
    expect(afterPush(first)).toContain(`--against ${first} --out review.json`);
    expect(afterPush('0'.repeat(40))).toContain(`--against ${second} --out review.json`);
  });
});
