import { expect, test } from 'vitest';
import { reportResult } from '../../../../src/cli/deploy/result.js';
import type { Run } from '../../../../src/cli/deploy/runner.js';
import type { Applied } from '../../../../src/terraform/apply.js';
import { blueGreen } from '../../../support/review/clusters.js';
import { reviewSynthetic } from '../../../support/review/review.js';

const WARNING = 'Warning: a snapshot is old';

/** What a terminal shows at the end of a deploy with a warning and these errors. */
async function endOf(errors: readonly string[]): Promise<readonly string[]> {
  const shown: string[] = [];
  const show = (text: string) => void shown.push(text.trim());
  const outputs = { address: 'https://127.64.0.8:8200' };
  const succeeded = errors.length === 0;
  const problems = [...errors, WARNING];
  const applied: Applied = { succeeded, interrupted: false, problems, errors, log: '', outputs, seconds: 2 };
  const run = {
    io: { cwd: '.', env: {}, interactive: false, print: show, note: show },
    stack: 'lab',
    options: { json: false },
    review: reviewSynthetic(blueGreen()),
    result: succeeded ? 'applied' : 'failed',
    applied,
  };
  await reportResult.run(run as unknown as Run);
  return shown;
}

test('a deploy that succeeds ends with its result and the address', async () => {
  expect(await endOf([])).toEqual([
    WARNING,
    expect.stringMatching(/^lab: .* after 2\.0 s$/),
    'address = https://127.64.0.8:8200',
  ]);
});

test('a deploy that fails ends with its error, wherever Terraform printed it', async () => {
  const error = 'Error: QRT-NODE-DOWN: a is down';
  expect(await endOf([error])).toEqual([WARNING, expect.stringContaining('lab: failed after'), error]);
});

test.each([
  ['QRT-UNSEAL-NEEDED', 'its share holders'],
  ['QRT-KEYS-WITHOUT-CLUSTER', 'a restore'],
])('a deploy that stops with %s waits for %s, and advises no other deploy', async (code, awaited) => {
  const stopped = `lab: stopped after 2.0 s, and waits for ${awaited}.`;
  expect(await endOf([`Error: ${code}`])).toEqual([WARNING, stopped, code]);
});
