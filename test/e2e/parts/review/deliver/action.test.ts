import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { action, OWN_ACTION, outputsIn, scriptOf, workflow } from '../../../../support/review/action.js';
import { GitHubStandIn, HEAD } from '../../../../support/review/github.js';
import { realPlanText } from '../../../../support/review/plans.js';

const ROOT = join(import.meta.dirname, '../../../../..');

let github: GitHubStandIn;
let dir: string;

beforeEach(async () => {
  github = await GitHubStandIn.start();
  dir = mkdtempSync(join(tmpdir(), 'review-action-'));
  const event = { pull_request: { number: 7, head: { sha: HEAD } } };
  writeFileSync(join(dir, 'event.json'), JSON.stringify(event));
});
afterEach(async () => {
  await github.stop();
  rmSync(dir, { recursive: true, force: true });
});

/** Runs a step like GitHub's runner. Expressions are filled in only in `env`. */
async function run(
  name: string,
  inputs: Readonly<Record<string, string>>,
  outputs: Readonly<Record<string, string>> = {},
) {
  const { script, env } = scriptOf(name, { inputs, outputs, actionPath: ROOT, temp: dir });
  return execa('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', script], {
    cwd: dir,
    reject: false,
    env: {
      GITHUB_API_URL: github.url,
      GITHUB_REPOSITORY: 'owner/name',
      GITHUB_RUN_ID: '100',
      GITHUB_EVENT_PATH: join(dir, 'event.json'),
      GITHUB_OUTPUT: join(dir, 'output'),
      GITHUB_STEP_SUMMARY: join(dir, 'summary'),
      ...env,
    },
  });
}

/** Reviews a plan that real Terraform made, with the inputs of a workflow. */
async function review(plan: string, inputs: Readonly<Record<string, string>> = {}) {
  writeFileSync(join(dir, 'plan.json'), realPlanText(plan));
  const outcome = await run('review', { plan: 'plan.json', environment: 'lab', token: 'a-token', ...inputs });
  const text = existsSync(join(dir, 'output')) ? readFileSync(join(dir, 'output'), 'utf8') : '';
  return { ...outcome, outputs: outputsIn(text) };
}

describe('the composite action', () => {
  it('posts the review, leaves the reports for an artifact, and passes the verdict to later steps', async () => {
    const { exitCode, outputs, stderr } = await review('lab-upgrade');
    expect(exitCode, stderr).toBe(0);
    expect(github.comments[0]?.body).toContain('3 machines replaced, quorum kept');
    expect(readdirSync(join(dir, 'quorate-review')).sort()).toEqual(['review.html', 'review.json', 'review.sarif']);
    expect(readFileSync(join(dir, 'summary'), 'utf8')).toContain('3 machines replaced, quorum kept');
    expect(outputs).toMatchObject({ decision: 'changes', exit_code: '2', comment: 'created', posted: 'true' });
    const promised = Object.values(action.outputs).map(({ value }) => /outputs\.(\w+)/.exec(value)?.[1]);
    expect(promised.filter((name) => name !== undefined && outputs[name] === undefined)).toEqual([]);
  });

  it('posts one comment for several plans', async () => {
    writeFileSync(join(dir, 'other one.json'), realPlanText('update'));
    const { outputs, stderr } = await review('lab-upgrade', { plan: 'plan.json\nother one.json\n' });
    expect(outputs['decision'], stderr).toBe('changes');
    expect(github.comments).toHaveLength(1);
    for (const shown of ['quorum kept', '<code>plan</code>', '<code>other one</code>'])
      expect(github.comments[0]?.body).toContain(shown);
  });

  it('leaves the review of a fork in the artifact, and a workflow with more rights posts it', async () => {
    github.interfere = ({ method }) => (method === 'POST' ? { status: 403 } : undefined);
    const { exitCode, outputs } = await review('lab-upgrade');
    expect(exitCode).toBe(0);
    expect(outputs).toMatchObject({ posted: 'false', decision: 'changes' });
    expect(readdirSync(join(dir, 'quorate-review'))).toContain('comment.md');
    expect(github.comments).toEqual([]);

    // The second workflow has a token that may write. It gets only `review.json`.
    github.interfere = () => undefined;
    github.pulls = [{ number: 9, head: { sha: HEAD } }];
    const event = {
      workflow_run: { head_branch: 'topic', head_sha: HEAD, head_repository: { owner: { login: 'stranger' } } },
    };
    writeFileSync(join(dir, 'event.json'), JSON.stringify(event));
    const posted = await run('review', { plan: 'quorate-review/review.json', token: 'a-token' });
    expect(posted.exitCode, posted.stderr).toBe(0);
    expect(posted.stderr).toContain('pull request 9: comment created');
    expect(github.comments[0]?.body).toContain('3 machines replaced, quorum kept');
  });

  it('names the artifact after the environment, as two of one run may not share a name', async () => {
    expect((await review('update', { environment: 'prod/eu' })).outputs['artifact_name']).toBe(
      'quorate-review-prod-eu',
    );
    expect((await review('update', { environment: '' })).outputs['artifact_name']).toBe('quorate-review');
    expect((await review('update', { 'artifact-name': 'mine' })).outputs['artifact_name']).toBe('mine');
  });

  it('compares configurations also for a plan that is given as JSON', async () => {
    const store = (lifecycle: object) => JSON.stringify({ resource: { aws_s3_bucket: { logs: { lifecycle } } } });
    writeFileSync(join(dir, 'base.json'), store({ prevent_destroy: true }));
    writeFileSync(join(dir, 'now.json'), store({}));
    const { exitCode, stderr } = await review('update', { 'base-config': 'base.json', config: 'now.json' });
    expect(exitCode, stderr).toBe(0);
    expect(github.comments[0]?.body).toContain('prevent_destroy is removed');
  });

  it('fails when there is no review, but not because of a verdict', async () => {
    expect((await review('lab-other-seal')).exitCode).toBe(0);
    const broken = await run('review', { plan: 'none.json', token: 'a-token' });
    expect(broken.exitCode).toBe(1);
    expect(broken.stderr).toContain('QRT-REVIEW-INPUT');
  });

  it('is part of the package, where it installs nothing', async () => {
    expect(JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')).files).toContain('action.yml');
    const { script, env } = scriptOf('install', { inputs: {}, actionPath: dir, temp: dir });
    expect(await execa('bash', ['-ec', script], { env, reject: false })).toMatchObject({ exitCode: 0 });
  });

  it('never executes text from an input', async () => {
    const trap = join(dir, 'trap');
    await review('update', { environment: `$(touch ${trap})\`touch ${trap}\`"; touch ${trap}; "` });
    expect(existsSync(trap)).toBe(false);
    for (const { run: script } of action.runs.steps) expect(script ?? '').not.toContain('${{');
  });

  it.each([
    ['never', '4', 0],
    ['blocked', '3', 0],
    ['blocked', '4', 4],
    ['approval', '2', 0],
    ['approval', '3', 3],
    ['changes', '2', 2],
    ['changes', '0', 0],
    ['sometimes', '0', 1],
  ])('with fail-on "%s" and a review of exit code %s, ends with exit code %i', async (failOn, code, expected) => {
    expect((await run('FAIL_ON', { 'fail-on': failOn }, { exit_code: code })).exitCode).toBe(expected);
  });

  it('fails by default until a reviewer has approved what needs approval, and never passes what is blocked', async () => {
    const ending = async () => (await run('FAIL_ON', {}, (await review('lab-scale-down')).outputs)).exitCode;
    expect(await ending()).toBe(3);
    github.permissions = { ann: 'write' };
    github.review('ann', 'APPROVED');
    expect(await ending()).toBe(0);
    expect((await run('FAIL_ON', {}, { exit_code: '4', approved_by: 'ann' })).exitCode).toBe(4);
  });
});

describe('everything that runs on GitHub', () => {
  const files = [
    'action.yml',
    'docs/examples/workflow.yml',
    'docs/guides/ci-security.md',
    'docs/guides/reviews.md',
    'docs/guides/workloads.md',
    'docs/getting-started.md',
    'docs/security.md',
  ];
  const lines = files.flatMap((file) =>
    readFileSync(join(ROOT, file), 'utf8')
      .split('\n')
      .map((line) => [file, line.trim()] as const),
  );

  it('pins the actions of others by commit, and names their release', () => {
    const uses = lines.filter(([, line]) => /^(?:- )?uses: (?!\.\/)/.test(line));
    expect(uses.length).toBeGreaterThan(5);
    expect(uses.filter(([, line]) => !/uses: [\w./-]+@[0-9a-f]{40} # v\d+\.\d+\.\d+/.test(line))).toEqual([]);
  });

  it('mentions no artifact action below version 4, for which github.com fails the job before its first step', () => {
    expect(lines.filter(([, line]) => /uses: actions\/\w+-artifact@.* # v[1-3]\./.test(line))).toEqual([]);
  });

  it('runs no install scripts of packages', () => {
    const installs = lines.filter(([file, line]) => file.endsWith('.yml') && /\bnpm (?:ci|install)\b/.test(line));
    expect(installs.length).toBeGreaterThan(2);
    expect(installs.filter(([, line]) => !line.includes('--ignore-scripts'))).toEqual([]);
  });
});

describe('the example workflow', () => {
  it('uses only inputs that the action has', () => {
    const given = Object.values(workflow.jobs).flatMap(({ steps }) =>
      steps.filter(({ uses }) => uses === OWN_ACTION).flatMap((one) => Object.keys(one.with ?? {})),
    );
    expect(given.length).toBeGreaterThan(0);
    expect(given.filter((name) => action.inputs[name] === undefined)).toEqual([]);
  });

  it('deploys only in a job that a person starts on the main branch', () => {
    const deploying = Object.values(workflow.jobs).filter((job) => /DEPLOYER|quorate deploy/.test(JSON.stringify(job)));
    expect(deploying.map((job) => job.if)).toEqual([
      "github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/main'",
    ]);
  });

  it('gets the credentials of a deployer only for the fingerprint of the review', async () => {
    const steps = workflow.jobs['apply']?.steps ?? [];
    const at = steps.findIndex(({ id }) => id === 'approval');
    expect(steps[at]?.env).toEqual({ FINGERPRINT: '${{ inputs.fingerprint }}' });
    expect(steps.findIndex(({ uses }) => uses?.startsWith('aws-actions/'))).toBeGreaterThan(at);
    const { fingerprint = '' } = (await review('lab-upgrade')).outputs;
    mkdirSync(join(dir, 'approved'));
    writeFileSync(join(dir, 'approved/review.json'), readFileSync(join(dir, 'quorate-review/review.json')));
    const approve = async (FINGERPRINT: string) =>
      (await execa('bash', ['-ec', steps[at]?.run ?? ''], { cwd: dir, env: { FINGERPRINT }, reject: false })).exitCode;
    expect(await approve(fingerprint)).toBe(0);
    for (const other of ['', '*', fingerprint.slice(0, -1)]) expect(await approve(other)).toBe(1);
  });

  it('gets credentials by OpenID Connect once packages are installed, and leaves nothing on the runner', () => {
    for (const { permissions, steps } of Object.values(workflow.jobs)) {
      expect(permissions['id-token']).toBe('write');
      const install = steps.findIndex(({ run: script }) => script?.startsWith('npm ci'));
      expect(steps.findIndex(({ uses }) => uses?.startsWith('aws-actions/'))).toBeGreaterThan(install);
      expect(steps.at(-1)).toMatchObject({ if: 'always()', run: 'git clean -ffdxq' });
    }
  });

  it('never gives credentials or a token with write access to code from a fork', () => {
    expect(Object.keys(workflow.on)).not.toContain('pull_request_target');
    const own = 'github.event.pull_request.head.repo.full_name == github.repository';
    for (const { if: condition, permissions, steps } of Object.values(workflow.jobs)) {
      if (permissions['pull-requests'] === 'write' && condition?.includes('pull_request'))
        expect(condition).toContain(own);
      for (const { uses, with: options } of steps) {
        if (uses?.startsWith('actions/checkout')) expect(options).toMatchObject({ 'persist-credentials': false });
      }
    }
  });
});
