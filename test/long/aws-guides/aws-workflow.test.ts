import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { closeAccount, DEPLOYS, type ProdAccount, prodAccount, statusOfProd } from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { action, OWN_ACTION, outputsIn, scriptOf, workflow } from '../../support/review/action.js';
import { HEAD } from '../../support/review/github.js';

const SECRETS: Readonly<Record<string, string>> = {
  QUORATE_APPROVAL_KEY: 'a key that only approving jobs have, 32 long',
};
const PULL = { number: 7, head: { sha: HEAD } };

/** Plays GitHub in the network of the runner, and tells its address. */
const GITHUB = `
  import { GitHubStandIn } from ${JSON.stringify(path.resolve('test/support/review/github.ts'))};
  const github = await GitHubStandIn.start();
  github.pulls = [${JSON.stringify(PULL)}];
  console.log(github.url);
`;

describe.runIf(HAS_MACHINES && HAS_PROVIDER)('the example workflow on emulated AWS', DEPLOYS, () => {
  let account: ProdAccount;
  let endGitHub = () => {};
  let variables: Record<string, string>;
  /** Of the latest review: what a person copies to approve it. */
  let fingerprint = '';
  const artifact = () => path.join(account.lab.dir, '../to-approve');
  const git = (cwd: string, ...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=tests', '-c', 'user.email=tests@example.org', ...args], { cwd }).toString();

  beforeAll(async () => {
    account = await prodAccount({ 'nodes: 5,': 'nodes: 3,' });
    const { lab, world } = account;
    for (const file of ['.gitignore', 'action.yml']) cpSync(file, path.join(lab.dir, file));
    git(lab.dir, 'init', '--quiet');
    git(lab.dir, 'add', '--all', ':!node_modules');
    git(lab.dir, 'commit', '--quiet', '--message', 'the project');
    const program = ['--import', 'tsx', '--input-type=module', '--eval', GITHUB];
    const github = execa('ip', ['netns', 'exec', world.network.operators, process.execPath, ...program], {
      reject: false,
    });
    endGitHub = () => github.kill();
    const url = await new Promise<string>((report) => createInterface({ input: github.stdout }).once('line', report));
    variables = {
      CI: 'true',
      GITHUB_ACTIONS: 'true',
      GITHUB_API_URL: url,
      GITHUB_REPOSITORY: 'owner/name',
      GITHUB_RUN_ID: '100',
      GITHUB_SHA: HEAD,
    };
  });
  afterAll(async () => {
    endGitHub();
    await closeAccount(account);
  });

  /**
   * Runs a job on a runner of its own. Steps that are GitHub's or of others are played: Node.js, Terraform and packages
   * are there, and who gets credentials is `role`.
   */
  const job = async (name: string, role: 'reviewer' | 'deployer', event: object) => {
    const { lab, world, permissions } = account;
    await world.actAs(role, permissions[role]);
    const runner = path.join(lab.dir, `../runner-${name}`);
    const [dir, temp] = [path.join(runner, 'work'), path.join(runner, 'temp')];
    mkdirSync(temp, { recursive: true });
    git(lab.dir, 'clone', '--quiet', lab.dir, dir);
    symlinkSync(path.resolve('node_modules'), path.join(dir, 'node_modules'));
    cpSync(path.join(lab.dir, 'dist'), path.join(dir, 'dist'), { recursive: true });
    writeFileSync(path.join(temp, 'event.json'), JSON.stringify(event));
    const files = {
      GITHUB_EVENT_PATH: path.join(temp, 'event.json'),
      GITHUB_OUTPUT: path.join(temp, 'output'),
      GITHUB_STEP_SUMMARY: path.join(temp, 'summary'),
    };
    const shell = async (script: string, env: Readonly<Record<string, string>>) => {
      const args = ['--noprofile', '--norc', '-eo', 'pipefail', '-c', script];
      return await world.run(lab, 'bash', args, { cwd: dir, variables: { ...variables, ...files, ...env } });
    };
    const filled = (text: string) =>
      text
        .replace(/\$\{\{\s*secrets\.(\w+)\s*\}\}/g, (_all, secret: string) => SECRETS[secret] ?? '')
        .replace(/\$\{\{\s*github\.token\s*\}\}/g, 'a-token')
        .replace(/\$\{\{\s*[\w.]+\.fingerprint\s*\}\}/g, fingerprint)
        .replace(/\bprod\b/g, lab.environment);
    const said: string[] = [];
    let outputs: Readonly<Record<string, string>> = {};
    for (const step of workflow.jobs[name]?.steps ?? []) {
      if (step.uses === OWN_ACTION) {
        const given = Object.entries(step.with ?? {}).map(([key, value]) => [key, filled(String(value))]);
        const inputs: Record<string, string> = { token: 'a-token', ...Object.fromEntries(given) };
        for (const own of action.runs.steps.flatMap(({ run, id, env }) =>
          run ? [id ?? Object.keys(env)[0] ?? ''] : [],
        )) {
          const { script, env } = scriptOf(own, { inputs, outputs, actionPath: dir, temp });
          const { exitCode, text } = await shell(script, env);
          // Nobody has approved the plan yet.
          expect(exitCode, text).toBe('FAIL_ON' in env ? 3 : 0);
          said.push(text);
          if (own === 'review') outputs = outputsIn(readFileSync(files.GITHUB_OUTPUT, 'utf8'));
        }
        fingerprint = outputs['fingerprint'] ?? '';
        cpSync(path.join(temp, 'quorate-review'), artifact(), { recursive: true });
      } else if (step.uses?.startsWith('actions/download-artifact')) {
        cpSync(artifact(), path.join(dir, String(step.with?.['path'])), { recursive: true });
      } else if (step.run !== undefined && !step.run.startsWith('npm ci')) {
        const env = Object.entries(step.env).map(([key, value]) => [key, filled(value)]);
        const { exitCode, text } = await shell(filled(step.run), Object.fromEntries(env));
        expect(exitCode, text).toBe(0);
        said.push(text);
      }
    }
    expect(git(dir, 'status', '--porcelain', '--ignored')).toBe('');
    expect(existsSync(path.join(dir, 'cdktf.out'))).toBe(false);
    return { text: said.join('\n'), outputs };
  };

  test('reviews a pull request with the permissions of a reviewer', async () => {
    const { outputs, text } = await job('review', 'reviewer', { pull_request: PULL });
    expect(outputs, text).toMatchObject({ decision: 'approval', posted: 'true' });
  });

  test('plans what is to be approved once it is merged', async () => {
    const { outputs, text } = await job('plan', 'reviewer', { after: HEAD });
    expect(outputs, text).toMatchObject({ exit_code: '3' });
    expect(existsSync(path.join(artifact(), 'review.json'))).toBe(true);
  });

  test('applies exactly what was approved, and leaves nothing on the runner', async () => {
    const { text } = await job('apply', 'deployer', { inputs: { run: '100', fingerprint } });
    expect(text).toContain('pull request 7: comment');
    expect(await statusOfProd(account)).toMatchObject({ voters: 3, healthy: true });
  });
});
