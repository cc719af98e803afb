import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type SmallProject, smallProject } from '../../support/cli/small-project.js';

let project: SmallProject;
beforeAll(() => {
  project = smallProject();
});
afterAll(() => project.remove());

const stateOf = ({ dir }: SmallProject) => JSON.parse(readFileSync(path.join(dir, 'state.json'), 'utf8'));

describe('quorate deploy', () => {
  test('without a terminal says how to confirm, and applies nothing', async () => {
    const { exitCode, stderr } = await project.quorate(['deploy', 'small']);
    expect(exitCode).toBe(1);
    expect(stderr).toContain('QRT-CONFIRM');
    expect(stderr).toContain('--auto-approve');
    expect(existsSync(path.join(project.dir, 'state.json'))).toBe(false);
  });

  test('applies the stack, reports what it created, and needs no approval when there is nothing to do', async () => {
    const first = await project.quorate(['deploy', 'small', '--auto-approve']);
    expect(first.exitCode, first.all).toBe(0);
    expect(first.stderr).toContain('create terraform_data.data: done');
    expect(first.stdout).toMatch(/small: 1 created, 0 changed, 0 destroyed after [\d.]+ s\n {2}size = one/);
    const second = await project.quorate(['deploy', 'small', '--json']);
    expect(JSON.parse(second.stdout)).toMatchObject({
      environment: 'small',
      result: 'nothing',
      outputs: { size: 'one' },
    });
  });

  test('--approved applies what was approved and refuses anything else', async () => {
    const out = path.join(project.dir, 'approved.json');
    const reviewed = await project.quorate(['review', '--stack', 'small', '--out', out], { SMALL_SIZE: 'two' });
    expect(reviewed.exitCode, reviewed.all).toBe(2);
    const other = await project.quorate(['deploy', 'small', '--approved', out], { SMALL_SIZE: 'three' });
    expect(other, other.all).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('QRT-REVIEW-NOT-APPROVED') });
    const same = await project.quorate(['deploy', 'small', '--approved', out], { SMALL_SIZE: 'two' });
    expect(same.exitCode, same.all).toBe(0);
    expect(stateOf(project).outputs.size.value).toBe('two');
  });

  test('quorate destroy removes everything again', async () => {
    const destroyed = await project.quorate(['destroy', 'small', '--auto-approve']);
    expect(destroyed.exitCode, destroyed.all).toBe(0);
    expect(destroyed.stdout).toContain('small: 0 created, 0 changed, 1 destroyed');
    expect(stateOf(project).resources).toEqual([]);
  });

  test('tells the provider who approved the deploy: what the caller says, and the review that was approved', async () => {
    const out = path.join(project.dir, 'approved.json');
    const reported = path.join(project.dir, 'told');
    const variables = {
      SMALL_COMMAND: `printf %s "$QUORATE_APPROVED_BY" > '${reported}'`,
      QUORATE_APPROVED_BY: 'Ann, #47',
    };
    await project.quorate(['review', '--stack', 'small', '--out', out], variables);
    const deployed = await project.quorate(['deploy', 'small', '--approved', out], variables);
    expect(deployed.exitCode, deployed.all).toBe(0);
    const { fingerprint } = JSON.parse(readFileSync(out, 'utf8'));
    expect(readFileSync(reported, 'utf8')).toBe(`Ann, #47; review ${fingerprint}`);
  });

  test('says what it is waiting for while a resource takes long', async () => {
    rmSync(path.join(project.dir, 'state.json'));
    const { stderr } = await project.quorate(['deploy', 'small', '--auto-approve'], { SMALL_SECONDS: '14' });
    expect(stderr).toMatch(/still waiting after 1\d s for Terraform to create terraform_data\.data/);
  });

  test('Ctrl-C lets Terraform stop in order and save the state, and the output says so', async () => {
    rmSync(path.join(project.dir, 'state.json'));
    const deploying = project.quorate(['deploy', 'small', '--auto-approve'], { SMALL_SECONDS: '60' });
    await new Promise<void>((resolve) => {
      deploying.stderr.on('data', (text) => String(text).includes('create terraform_data.data …') && resolve());
    });
    for (const _ of [1, 2, 3]) deploying.kill('SIGINT');
    const { exitCode, stdout, stderr } = await deploying;
    expect(exitCode).toBe(1);
    expect(stderr).toContain('Terraform was asked to stop');
    expect(stdout).toMatch(/small: interrupted after/);
    expect(stateOf(project).resources[0].instances[0].status).toBe('tainted');
    expect(existsSync(path.join(project.dir, '.state.json.lock.info'))).toBe(false);
  });
});

describe('an error names what is missing and what to do', () => {
  test('no project', async () => {
    const { dir } = project;
    rmSync(path.join(dir, 'cdktf.json'));
    const missing = await project.quorate(['diff', 'small']);
    writeFileSync(path.join(dir, 'cdktf.json'), '{"app": "node main.cjs"}');
    expect(missing).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/QRT-PROJECT.*\n.*quorate init/) });
  });

  test('no such stack, or the program of the project fails', async () => {
    expect((await project.quorate(['diff', 'large'])).stderr).toContain('the project has no stack large: it has small');
    writeFileSync(path.join(project.dir, 'cdktf.json'), '{"app": "echo no such module >&2; exit 3"}');
    const failing = await project.quorate(['diff', 'small']);
    writeFileSync(path.join(project.dir, 'cdktf.json'), '{"app": "node main.cjs"}');
    expect(failing.stderr).toMatch(/QRT-SYNTH.*exit 3\):\nno such module/);
  });

  test('no Terraform: names the version that the stack needs and where to get it', async () => {
    const { exitCode, stderr } = await project.quorate(['diff', 'small'], {
      TERRAFORM_BINARY_NAME: 'no-such-terraform',
    });
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/QRT-TERRAFORM: no-such-terraform is not on PATH.*1\.2 or newer/);
    expect(stderr).toContain('https://developer.hashicorp.com/terraform/install');
  });
});
