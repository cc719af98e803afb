import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const vitestReport = (more: object = {}) =>
  JSON.stringify({
    numPassedTests: 5,
    numFailedTests: 0,
    numPendingTests: 2,
    numTodoTests: 0,
    testResults: [],
    ...more,
  });
const failedFile = (more: object) => [{ name: 'a.test.ts', status: 'failed', assertionResults: [], ...more }];
const FAILED_TEST = { status: 'failed', fullName: 'deploys', failureMessages: [`${'a step\n'.repeat(99)}the cause`] };

/** Reports a run that passed, but for these files. */
async function report(changes: Record<string, string | undefined> = {}) {
  const dir = await temporaryDir();
  const files = { 'lint.code': '0\n', 'lint.log': '', 'test.code': '0\n', 'test.json': vitestReport(), ...changes };
  for (const [name, text] of Object.entries(files)) if (text !== undefined) writeFileSync(join(dir, name), text);
  return await execa(process.execPath, ['scripts/ci-report.mjs', dir, 'lint', 'test'], { reject: false });
}

test('the report counts every test, and one for each check', async () => {
  expect(await report()).toMatchObject({ exitCode: 0, stdout: '\n6 passed, 0 failed, 2 skipped' });
});

test.each([
  ['a failed check', { 'lint.code': '1\n', 'lint.log': 'unused import\n' }, /lint\n +unused import/],
  ['a check that was killed', { 'lint.code': undefined }, /lint did not finish/],
  ['tests without a report', { 'test.json': undefined }, /wrote no report/],
  ['an error outside of any test', { 'test.code': '1\n' }, /exited with 1, but no test failed/],
  [
    'a file that does not load',
    { 'test.code': '1\n', 'test.json': vitestReport({ testResults: failedFile({ message: 'no such module' }) }) },
    /a\.test\.ts\n +no such module/,
  ],
  [
    'a failed test',
    {
      'test.code': '1\n',
      'test.json': vitestReport({ numFailedTests: 1, testResults: failedFile({ assertionResults: [FAILED_TEST] }) }),
    },
    /a\.test\.ts: deploys\n( +a step\n){22} +the cause/,
  ],
])('the report fails for %s, and gives the reason', async (_, changes, reason) => {
  const { exitCode, stdout } = await report(changes);
  expect(stdout).toMatch(reason);
  expect(stdout).toMatch(/\n\d+ passed, 1 failed, \d+ skipped$/);
  expect(exitCode).toBe(1);
});
