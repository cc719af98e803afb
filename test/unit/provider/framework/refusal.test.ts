import { expect, test } from 'vitest';
import { QuorateError } from '../../../../src/schema/index.js';
import { boxProvider, CONFIG, PRIOR } from './harness.js';

test('an error is shown on the terminal and recorded before Terraform gets it', async () => {
  const provider = await boxProvider({
    plan: () => {
      throw new QuorateError('QRT-NO', 'this cannot be', 'Do that.');
    },
  });
  const { diagnostics } = await provider.plan(null, CONFIG);
  expect(diagnostics).toMatchObject([{ severity: 'ERROR', summary: 'QRT-NO: this cannot be', detail: 'Do that.' }]);
  expect(provider.lines).toEqual(['QRT-NO: this cannot be\nDo that.']);
  expect(provider.heard).toEqual([['planning test_box', 'QRT-NO: this cannot be\nDo that.']]);
});

test('a plan that succeeds clears earlier errors, and without changes also those of an apply', async () => {
  const provider = await boxProvider({ plan: ({ warn }) => warn('careful') });
  await provider.plan(PRIOR, PRIOR);
  expect(provider.lines).toEqual([]);
  expect(provider.heard).toEqual([
    ['planning test_box', null],
    ['changing test_box', null],
  ]);
});

test('an interruption is not shown on the terminal, because Terraform does not wait for that', async () => {
  const provider = await boxProvider({
    create: ({ signal }) =>
      new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason), { once: true })),
  });
  const applied = provider.apply(null, { ...PRIOR });
  provider.interrupt();
  expect((await applied).diagnostics).toMatchObject([{ severity: 'ERROR' }]);
  expect(provider.lines).toEqual([]);
});
