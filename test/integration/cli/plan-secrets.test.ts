import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type SmallProject, smallProject } from '../../support/cli/small-project.js';
import { GitHubStandIn, HEAD } from '../../support/review/github.js';

const SECRET = 'correct-horse-battery';

/** A stack whose secret nobody marked: the review finds it by its name. Creating it fails, and the error has the secret. */
const STACK = `
  const cdktf = require('cdktf');
  const app = new cdktf.App();
  const stack = new cdktf.TerraformStack(app, 'small');
  new cdktf.LocalBackend(stack, { path: '../../../state.json' });
  const secret = '${SECRET}';
  new cdktf.DataResource(stack, 'first', { input: { db_password: secret } });
  const provisioners = [{ type: 'local-exec', command: 'echo "refused: ' + secret + '" >&2; exit ' + process.env.SMALL_EXIT }];
  new cdktf.DataResource(stack, 'second', { input: 'x', provisioners });
  new cdktf.TerraformOutput(stack, 'address', { value: 'db.example/?p=' + secret, staticId: true });
  new cdktf.TerraformOutput(stack, 'size', { value: 3, staticId: true });
  app.synth();`;

describe('the secrets of a plan', () => {
  let project: SmallProject;
  let github: GitHubStandIn;

  beforeAll(async () => {
    project = smallProject();
    github = await GitHubStandIn.start();
    writeFileSync(path.join(project.dir, 'main.cjs'), STACK);
    const event = { pull_request: { number: 7, head: { sha: HEAD } } };
    writeFileSync(path.join(project.dir, 'event.json'), JSON.stringify(event));
  });
  afterAll(async () => {
    await github.stop();
    project.remove();
  });

  test('are in no error and no output of its apply: terminal, JSON, comment and summary', async () => {
    const variables = {
      GITHUB_TOKEN: 'a-token',
      GITHUB_API_URL: github.url,
      GITHUB_REPOSITORY: 'owner/name',
      GITHUB_EVENT_PATH: path.join(project.dir, 'event.json'),
      GITHUB_STEP_SUMMARY: path.join(project.dir, 'summary'),
    };
    const options = ['small', '--auto-approve', '--post', 'github'];
    const failed = await project.quorate(['deploy', ...options, '--json'], { ...variables, SMALL_EXIT: '3' });
    expect(failed.exitCode, failed.all).toBe(1);
    expect(JSON.parse(failed.stdout)).toMatchObject({
      result: 'failed',
      problems: [expect.stringContaining('refused: (masked)')],
    });
    const [comment] = github.comments;
    expect(comment?.body).toContain('refused: (masked)');
    const done = await project.quorate(['deploy', ...options], { ...variables, SMALL_EXIT: '0' });
    expect(done.exitCode, done.all).toBe(0);
    expect(done.stdout).toMatch(/address = .*\(masked\)\n\s+size = 3/);
    const again = await project.quorate(['deploy', ...options, '--json'], { SMALL_EXIT: '0' });
    expect(JSON.parse(again.stdout).outputs).toEqual({ address: 'db.example/?p=(masked)', size: 3 });
    const summary = readFileSync(path.join(project.dir, 'summary'), 'utf8');
    for (const text of [failed.all, comment?.body, done.all, again.all, summary]) expect(text).not.toContain(SECRET);
  });

  test('do not stay on the disk with the plan, and the plan of `cdktf diff` is closed to other users', async () => {
    const stack = path.join(project.dir, 'cdktf.out/stacks/small');
    const TMPDIR = path.join(project.dir, 'temporary');
    mkdirSync(TMPDIR);
    expect(existsSync(path.join(stack, 'plan'))).toBe(false);
    writeFileSync(path.join(stack, 'plan'), 'of cdktf diff');
    chmodSync(path.join(stack, 'plan'), 0o644);
    for (const args of [
      ['diff', 'small'],
      ['review', '--stack', 'small', '--out', 'report.html'],
    ]) {
      const { exitCode, all } = await project.quorate(args, { SMALL_EXIT: '0', TMPDIR });
      expect(exitCode, all).toBe(0);
    }
    expect(readFileSync(path.join(stack, 'plan'), 'utf8')).toBe('of cdktf diff');
    expect(statSync(path.join(stack, 'plan')).mode & 0o777).toBe(0o600);
    expect(readdirSync(TMPDIR)).toEqual([]);
  });

  test('do not stay on the disk when the command is ended by a signal', async () => {
    const source = new URL('../../../src/terraform/private-directory.ts', import.meta.url).href;
    const program = `
      const { privateDir } = await import('${source}');
      console.log(privateDir('plan').path, privateDir('plan').path);
      process.kill(process.pid, 'SIGTERM');
      setTimeout(() => {}, 60_000);`;
    const args = ['--import', 'tsx', '--input-type=module', '--eval', program];
    const { signal, stdout } = await execa(process.execPath, args, { reject: false });
    expect(signal).toBe('SIGTERM');
    expect(stdout.split(' ').map((dir) => existsSync(dir))).toEqual([false, false]);
  });
});
