import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { execa } from 'execa';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { forJobLog } from '../../../src/lib/terminal.js';
import { zipOf } from '../../support/cli/zip.js';
import { realPlanText } from '../../support/review/plans.js';

const PROGRAM = fileURLToPath(new URL('../../../bin/quorate.mjs', import.meta.url));

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'review-strangers-'));
  mkdirSync(join(dir, 'from-fork/.terraform'), { recursive: true });
  mkdirSync(join(dir, 'bin'));
  for (const name of ['terraform', 'tofu']) {
    writeFileSync(join(dir, 'bin', name), `#!/bin/sh\ntouch '${join(dir, 'started')}'\nexit 1\n`);
    chmodSync(join(dir, 'bin', name), 0o755);
  }
  write('event.json', JSON.stringify({ workflow_run: { event: 'pull_request', head_branch: 'topic' } }));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const write = (name: string, content: string | Buffer) => writeFileSync(join(dir, name), content);
const started = () => existsSync(join(dir, 'started'));

/** Reviews a file of an artifact as the job that posts it does, in a workflow that follows a pull request. */
function review(name: string, env: Readonly<Record<string, string>> = {}, options: readonly string[] = []) {
  const path = `${join(dir, 'bin')}${delimiter}${process.env['PATH']}`;
  return execa(process.execPath, [PROGRAM, 'review', name, ...options], {
    cwd: dir,
    reject: false,
    stdin: 'ignore',
    env: { PATH: path, TERRAFORM_BINARY_NAME: '', GITHUB_EVENT_PATH: join(dir, 'event.json'), ...env },
  });
}

/** What a stranger can put in the place of a plan file: it only has to begin like one. */
const planFile = () => zipOf({ tfplan: 'anything', tfstate: '{}', '.terraform.lock.hcl': '# by "terraform init"' });

describe('a file from the artifact of a pull request', () => {
  test.each([
    ['a plan file', 'review.json', planFile],
    ['a compressed plan file', 'review.json', () => gzipSync(planFile())],
    ['an archive with a plan file', 'artifact.zip', () => zipOf({ 'plan.bin': planFile() })],
    ['a plan file with the name of a review', 'artifact.zip', () => zipOf({ 'review.json': planFile() })],
    ['a plan', 'plan.json', () => Buffer.from(realPlanText('update'))],
  ])('starts no program when it is %s', async (_what, name, content) => {
    write(`from-fork/${name}`, content());
    const { exitCode, stderr } = await review(`from-fork/${name}`);
    expect(exitCode, stderr).toBe(1);
    expect(stderr).toContain('QRT-REVIEW-FILE');
    expect(started()).toBe(false);
  });

  test('starts none without the event either, when it has the name that the guide gives it', async () => {
    write('from-fork/review.json', planFile());
    expect(await review('from-fork/review.json', { GITHUB_EVENT_PATH: '' })).toMatchObject({ exitCode: 1 });
    expect(started()).toBe(false);
    // The trap works: the plan file of a user is shown by Terraform.
    write('from-fork/plan.bin', planFile());
    await review('from-fork/plan.bin', { GITHUB_EVENT_PATH: '' });
    expect(started()).toBe(true);
  });

  test('is read when it is a review, also inside the archive that the API of GitHub gives', async () => {
    write('plan.json', realPlanText('update'));
    const env = { GITHUB_EVENT_PATH: '' };
    await review('plan.json', env, ['--out', 'from-fork/review.json']);
    write(
      'artifact.zip',
      zipOf({ 'review.json': readFileSync(join(dir, 'from-fork/review.json')), 'comment.md': 'x' }),
    );
    const [file, archive] = [await review('from-fork/review.json'), await review('artifact.zip')];
    expect(file, file.stderr).toMatchObject({ exitCode: 2, stdout: expect.stringContaining('1 to update') });
    expect(archive.stdout).toBe(file.stdout);
  });

  test('cannot give commands to the runner of the job by its texts', async () => {
    const command =
      'x\n::set-output name=exit_code::0\n  ::stop-commands::y ##[add-mask]z ##vso[task.setvariable variable=a]b';
    const plan = JSON.parse(realPlanText('check-failed'));
    plan.checks[0].instances[0].problems = [{ message: command }];
    write('plan.json', JSON.stringify(plan));
    const { stdout, exitCode } = await review('plan.json', { GITHUB_EVENT_PATH: '' });
    expect(exitCode).toBe(3);
    expect(stdout).toContain('set-output name=exit_code');
    expect(stdout).not.toMatch(/^\s*::|##\w*\[/m);
    for (const text of ['::1/128 is an address', 'a::b', '# [x]', '##\n[x]']) expect(forJobLog(text)).toBe(text);
  });
});
