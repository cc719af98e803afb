import { describe, expect, test } from 'vitest';
import { doctorCommand, renderLines } from '../../../src/cli/doctor.js';
import { statusCommand } from '../../../src/cli/status.js';
import type { DoctorReport } from '../../../src/operations/health/doctor.js';
import type { Status } from '../../../src/operations/status/status.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject, projectWith } from '../../support/cli/project.js';

describe('quorate doctor', () => {
  const WITHOUT_TERRAFORM = { PATH: '/nowhere', TERRAFORM_BINARY_NAME: 'terraform' };

  test('exits 1 when something is missing, and prints every check as JSON', async () => {
    const { exitCode, stdout } = await call(doctorCommand, await emptyProject(), ['--json'], WITHOUT_TERRAFORM);
    expect(exitCode).toBe(1);
    const { ready, checks } = JSON.parse(stdout);
    expect(ready).toBe(false);
    expect(checks.map(({ check }: { check: string }) => check)).toEqual([
      'platform',
      'node',
      'disk',
      'runtime directory',
      'go',
      'engines',
      'terraform',
      'terraform configuration',
      'engine support',
      'load balancer',
      'machines',
      'sandbox',
      'account',
    ]);
  });
  test('finds the lock of engines also from a project of one’s own, which has none', async () => {
    const { stdout } = await call(doctorCommand, await emptyProject(), ['--json'], { PATH: '/nowhere' });
    const { checks } = JSON.parse(stdout);
    expect(checks).not.toContainEqual(expect.objectContaining({ check: 'engines', result: 'fail' }));
  });
  test('looks into the stack of an environment as it is now, and says why where it cannot', async () => {
    const engine = { name: 'vault', version: '1.21.1' };
    const dir = await projectWith({ resource: { quorate_cluster: { cluster: { engine } } } });
    const { stdout } = await call(doctorCommand, dir, ['prod', '--json'], process.env);
    const found = (check: string, text: string) =>
      expect(JSON.parse(text).checks).toContainEqual(expect.objectContaining({ check, result: 'warn' }));
    found('engine support', stdout);
    const names = JSON.parse(stdout).checks.map(({ check }: { check: string }) => check);
    for (const unused of ['go', 'engines', 'machines', 'load balancer', 'account']) expect(names).not.toContain(unused);
    const none = await call(doctorCommand, dir, ['staging', '--quiet'], process.env);
    expect(none).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('the project has no stack staging') });
  });
  test('with --quiet prints only what is missing or wrong', async () => {
    const { stdout } = await call(doctorCommand, await emptyProject(), ['--quiet'], WITHOUT_TERRAFORM);
    expect(stdout).toContain('fail  terraform');
    expect(stdout).not.toContain('ok ');
  });
});

test('doctor reports every problem and note of status, and leaves the way open for the deploy that repairs', async () => {
  const { dir } = await deployedProject();
  const status: Status = JSON.parse((await call(statusCommand, dir, ['test', '--json'])).stdout);
  const { stdout, exitCode } = await call(doctorCommand, dir, ['test', '--json'], process.env);
  const { ready, healthy, checks }: DoctorReport = JSON.parse(stdout);
  expect([status.healthy, healthy, ready, exitCode]).toEqual([false, false, true, 0]);
  const first = checks.findIndex(({ check }) => check === 'health') + 1;
  expect(checks.slice(first, first + status.problems.length)).toMatchObject(
    status.problems.map(({ code, message, fix, explained_by }) => ({
      result: 'warn',
      code,
      message,
      fix: explained_by ? null : fix,
    })),
  );
  for (const note of status.notes ?? []) expect(checks.some(({ message }) => note.includes(message))).toBe(true);
});

test('each fix is printed below its problem', () => {
  const text = renderLines([
    { check: 'node', result: 'ok', message: 'Node.js 22', fix: null },
    { check: 'go', result: 'warn', message: 'old', fix: 'Update.' },
    { check: 'terraform', result: 'fail', code: 'QRT-TERRAFORM', message: 'none', fix: 'Install.' },
  ]);
  expect(text.split('\n')).toEqual([
    'ok    node       Node.js 22',
    'warn  go         old',
    '                 Update.',
    'fail  terraform  QRT-TERRAFORM: none',
    '                 Install.',
  ]);
});
