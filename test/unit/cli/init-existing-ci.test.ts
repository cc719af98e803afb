import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { reviewWorkflow } from '../../../src/cli/init/review-workflow.js';
import { baseRevision } from '../../../src/cli/review/base-revision.js';
import { writeUpgradeWorkflow } from '../../../src/cli/upgrade/workflow.js';
import { pipelineOf } from '../../support/review/gitlab-pipelines.js';

const GIT = 'git() { command git -c user.name=test -c user.email=test@example.com "$@"; }';
const COMMIT = 'git commit -qm "Edit $RANDOM" --allow-empty';

let dir: string;
const sh = (script: string) =>
  execFileSync('bash', ['--norc', '-ec', `${GIT}\n${script}`], { cwd: dir, encoding: 'utf8', stdio: 'pipe' }).trim();
function write(name: string, text: string | Buffer): void {
  mkdirSync(dirname(join(dir, name)), { recursive: true });
  writeFileSync(join(dir, name), text);
}
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'existing-ci-'));
  sh('git init -q -b trunk');
});
afterEach(() => rmSync(dir, { recursive: true }));

/** Runs a job's script. The review prints its arguments, and exits with `CODE`. */
const run = (script: string, env: Readonly<Record<string, string>>, cwd = dir) =>
  spawnSync('bash', ['--norc', '-ec', `npm() { [ "$1" = ci ] || { echo "$@"; return "\${CODE:-2}"; }; }\n${script}`], {
    cwd,
    env: { PATH: process.env['PATH'], ...env },
    encoding: 'utf8',
  });

describe('on GitLab', () => {
  const push = { CI_PIPELINE_SOURCE: 'push', CI_DEFAULT_BRANCH: 'trunk' };
  const open = { CI_OPEN_MERGE_REQUESTS: 'a/b!7' };
  const EVENTS = {
    request: { ...push, ...open, CI_PIPELINE_SOURCE: 'merge_request_event' },
    branch: { ...push, ...open, CI_COMMIT_BRANCH: 'topic' },
    trunk: { ...push, CI_COMMIT_BRANCH: 'trunk', CI_COMMIT_REF_PROTECTED: 'true' },
    release: { ...push, CI_COMMIT_BRANCH: 'release', CI_COMMIT_REF_PROTECTED: 'true' },
    tag: { ...push, CI_COMMIT_TAG: 'v1', CI_COMMIT_REF_PROTECTED: 'true' },
  };
  const IN_REQUESTS = `rules: [{ if: "$CI_PIPELINE_SOURCE == 'merge_request_event'" }]`;
  const pipelines = (configuration: Record<string, unknown>) =>
    Object.values(EVENTS).map((event) => pipelineOf(configuration, event).join(' '));
  function jobsBeside(pipeline?: string | Buffer) {
    if (pipeline !== undefined) write('.gitlab-ci.yml', pipeline);
    return parse(reviewWorkflow(dir).text);
  }
  beforeEach(() => void sh('git remote add origin git@gitlab.example.com:a/b.git'));

  test.each([
    [
      'jobs without rules, and custom stages',
      'stages: [verify]\nunit: { stage: verify, script: a }',
      ['', 'unit quorate-review', 'unit quorate-baseline', 'unit quorate-review?', 'unit'],
    ],
    ['jobs for merge requests', `unit: { script: a, ${IN_REQUESTS} }`, ['unit quorate-review', '', '', '', '']],
    [
      'workflow rules for branches',
      'workflow: { rules: [{ if: $CI_COMMIT_BRANCH }] }\nunit: { script: a }',
      ['', 'unit quorate-review', 'unit quorate-baseline', 'unit quorate-review?', ''],
    ],
    [
      'workflow rules for merge requests',
      `workflow: { ${IN_REQUESTS} }\nunit: { script: a }`,
      ['unit quorate-review', '', '', '', ''],
    ],
  ])('beside %s, the review joins the existing pipelines and creates none', (_name, pipeline, expected) => {
    expect(pipelines({ ...parse(pipeline), ...jobsBeside(pipeline) })).toEqual(expected);
    expect(pipelines(parse(pipeline)).map(Boolean)).toEqual(expected.map(Boolean));
  });

  test("the stages and jobs of another project's file need not be known, and a regular stage would fail", () => {
    const included = { stages: ['verify'], unit: { stage: 'verify', script: 'a' } };
    const review = jobsBeside('include: { project: a/ci, file: ci.yml }')['quorate-review'];
    const inRequest = (job: object) => pipelineOf({ ...included, review: job }, EVENTS.request);
    expect(inRequest(review)).toEqual([]);
    expect(inRequest({ ...review, stage: 'verify' })).toEqual(['review']);
    expect(() => inRequest({ ...review, stage: 'test' })).toThrow('stage does not exist');
  });

  test('a new pipeline runs the review, and jobs that are added later run with it', () => {
    expect(pipelines(jobsBeside())).toEqual(['quorate-review', '', 'quorate-baseline', 'quorate-review?', '']);
    expect(pipelineOf({ ...jobsBeside(), unit: { script: 'a' } }, EVENTS.request)).toEqual(['quorate-review', 'unit']);
  });

  test('the jobs of a file in UTF-16 are seen', () => {
    const text = 'unit: { script: a }';
    expect(jobsBeside(Buffer.from(`\uFEFF${text}`, 'utf16le'))).toEqual(jobsBeside(text));
    expect(jobsBeside(text)).not.toEqual(jobsBeside(''));
  });

  test('a file without jobs gets a pipeline', () => {
    const jobs = jobsBeside('stages: [.pre, verify]');
    expect(pipelineOf({ stages: ['verify'], ...jobs }, EVENTS.request)).toEqual(['quorate-review']);
  });

  test('the review waits for no job, inherits only tags, and leaves the pipeline cancelable', () => {
    expect(jobsBeside('default: { before_script: [bundle] }\nunit: { script: a }')['quorate-review']).toMatchObject({
      needs: [],
      inherit: { default: ['tags'] },
      interruptible: true,
    });
  });

  test.each([
    ['default: { tags: [a] }\nunit: { tags: [b] }', undefined],
    ['unit: { tags: [a] }\nlint: {}', undefined],
    ['one: { tags: [a] }\ntwo: { tags: [b, c] }\nthree: { tags: [b, c] }', ['b', 'c']],
    ['.base: { tags: [a] }\nunit: { extends: .base, script: !reference [.x, script] }', ['a']],
    ['.base: &base { tags: [a] }\nunit: { <<: *base }', ['a']],
    ['include: /ci/unit.yml', ['included']],
    ['ship: { tags: [prod], environment: prod }\nexe: { tags: [windows] }\nunit: { tags: [a] }', ['a']],
  ])('beside %j, it has the tags %j', (pipeline, tags) => {
    write('ci/unit.yml', 'spec: {}\n---\ninclude: { local: .gitlab-ci.yml }\nunit: { tags: [included] }');
    expect(Object.values<{ tags?: string[] }>(jobsBeside(pipeline)).map((job) => job.tags)).toEqual([tags, tags]);
  });

  test.each([
    ['include: [a.yml]\nunit: {}', /^\nAdd to the list `include`.*\n {2}- local: \S+$/],
    ['unit: { rules: [{ changes: [src/*] }] }', /only in pipelines that have another job/],
    ['include: .gitlab/quorate.yml\nquorate-review: { tags: [a] }', /^$/],
  ])('beside %j, the advice is %s', (pipeline, advice) => {
    write('.gitlab-ci.yml', pipeline);
    expect(reviewWorkflow(dir).path).toBe('.gitlab/quorate.yml');
    expect(reviewWorkflow(dir).advice.join('')).toMatch(advice);
  });

  test('a change that needs approval is a warning, and a blocked one a failure', () => {
    const { script, allow_failure } = jobsBeside()['quorate-review'];
    const base = { CI_MERGE_REQUEST_DIFF_BASE_SHA: sh(`${COMMIT}; git rev-parse HEAD`) };
    expect(['0', '2', '3', '4', '1'].map((CODE) => run(script, { ...base, CODE }).status)).toEqual([0, 0, 3, 4, 1]);
    expect(allow_failure).toEqual({ exit_codes: [3] });
  });

  test('the default branch gets an empty report for the widget', () => {
    const { script, artifacts } = jobsBeside()['quorate-baseline'];
    run(script, {});
    expect(JSON.parse(readFileSync(join(dir, artifacts.reports.codequality), 'utf8'))).toEqual([]);
  });

  describe('in a shallow clone of a branch that is behind', () => {
    let fork: string;
    const clone = () => join(dir, 'clone');
    const baseIn = (env: Record<string, string>) => {
      const { stdout, stderr } = run(jobsBeside()['quorate-review'].script, env, clone());
      expect(stdout, stderr).toContain('--post gitlab');
      return baseRevision(clone(), /--against (\S+)/.exec(stdout)?.[1] ?? '', () => undefined);
    };
    beforeEach(() => {
      fork = sh(`${COMMIT}; ${COMMIT}; git branch topic; git rev-parse HEAD`);
      sh(`${COMMIT}; git switch -q topic; ${COMMIT}; ${COMMIT}; git clone -q --depth=1 "file://$PWD" clone`);
    });

    test('a branch pipeline compares with the merge base', () => {
      expect(baseIn(EVENTS.branch)).toMatchObject({ commit: fork, label: expect.stringContaining('is behind') });
    });

    test('a merge request pipeline does too, and merged results compare with their target', () => {
      const [request, target] = [{ CI_MERGE_REQUEST_DIFF_BASE_SHA: fork }, sh('git rev-parse trunk')];
      expect(baseIn(request).commit).toBe(fork);
      expect(baseIn({ ...request, CI_MERGE_REQUEST_TARGET_BRANCH_SHA: target }).commit).toBe(target);
    });

    test("a review without the merge base is refused, so that others' changes are not shown as undone", () => {
      const against = () => baseRevision(clone(), 'origin/trunk', () => undefined);
      sh('git -C clone fetch -q --depth=1 origin trunk:refs/remotes/origin/trunk');
      expect(against).toThrow('too shallow');
      sh('git switch -qc merge trunk; git merge -q --no-edit topic; cd clone; git fetch -q --depth=1 origin merge');
      sh('git -C clone switch -q --detach FETCH_HEAD');
      expect(against().commit).toBe(sh('git rev-parse trunk'));
    });
  });
});

describe('on GitHub', () => {
  const workflow = () => parse(reviewWorkflow(dir).text);
  const script = () => workflow().jobs.review.steps.at(-2).run;

  test('the check runs for every pull request, after a change of target, and in a merge queue', () => {
    expect(workflow().on).toEqual({
      pull_request: { types: ['opened', 'synchronize', 'reopened', 'edited'] },
      merge_group: null,
    });
    expect(workflow().jobs.review).not.toHaveProperty('if');
  });

  test("it shares no name and no concurrency group with others' jobs", () => {
    const deploy = { ci: { repository: 'github.com/a/b', branch: 'trunk' }, account: '1', region: 'eu-west-1' };
    const { review, deploy: deploying } = parse(reviewWorkflow(dir, false, deploy).text).jobs;
    for (const { name, concurrency } of [workflow().jobs.review, review, deploying]) {
      expect(name).toContain('quorate-');
      expect(concurrency.group).toMatch(/^quorate-/);
    }
  });

  test.each([
    ['', [0, 0, 3, 4, 1]],
    ['ann', [0, 0, 0, 4, 1]],
  ])('with the approver %j, the exit codes 0, 2, 3, 4 and 1 become %j', (approver, expected) => {
    write('output', `approved_by=${approver}\ndecision=approval\n`);
    const statuses = ['0', '2', '3', '4', '1'].map((CODE) => run(script(), { CODE, GITHUB_OUTPUT: 'output' }).status);
    expect(statuses).toEqual(expected);
  });

  test("it compares with a queue's base, and refuses a trial merge into the former target", () => {
    const [first = '', second = ''] = [1, 2, 3].map(() => sh(`${COMMIT}; git rev-parse HEAD`));
    expect(run(script(), { BASE: first }).stdout).toContain(`--against ${first} `);
    expect(run(script(), { NEW_TARGET: second }).stdout).toContain('--against HEAD^1 ');
    expect(run(script(), { NEW_TARGET: first })).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('reopen'),
    });
  });

  test.each([
    ['git@github.com:a/b.git', 'v7', 'ubuntu-latest'],
    ['git@github.com-work:a/b.git', 'v7', 'ubuntu-latest'],
    ['git@github.work:a/b.git', 'v7', 'ubuntu-latest'],
    ['https://acme.ghe.com/a/b.git', 'v7', 'ubuntu-latest'],
    ['git@github.example.com:a/b.git', 'v3', ['self-hosted', 'linux']],
  ])('%s uploads with %s, on %j', (remote, version, runner) => {
    sh(`git remote add origin ${remote}`);
    expect(reviewWorkflow(dir).text.match(/(?<=upload-artifact@\w+ # )v\d/g)).toEqual([version]);
    expect(workflow().jobs.review['runs-on']).toEqual(runner);
    const upgrade = readFileSync(join(dir, writeUpgradeWorkflow(dir, 'prod', false)), 'utf8');
    expect(parse(upgrade).jobs.upgrade['runs-on']).toEqual(runner);
    expect(upgrade.includes('github.token')).toBe(version === 'v7');
  });

  test.each([
    ['on: [pull_request]\njobs: { a: { runs-on: [self-hosted, ci] }, b: { uses: a.yml } }', ['self-hosted', 'ci']],
    ['on: { pull_request: }\njobs: { a: { runs-on: ci }, b: { runs-on: ubuntu-24.04 } }', 'ubuntu-latest'],
    ['on: push\njobs: { a: { runs-on: production } }', 'ubuntu-latest'],
    ['on: pull_request\njobs: { a: { runs-on: "${{ matrix.os }}" }, b: { runs-on: macos-15 } }', 'ubuntu-latest'],
  ])('beside %j, it runs on %j', (existing, runner) => {
    write('.github/workflows/ci.yml', existing);
    expect(workflow().jobs.review['runs-on']).toEqual(runner);
  });
});
