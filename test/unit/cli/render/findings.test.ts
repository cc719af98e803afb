import { expect, test } from 'vitest';
import { fail, ok, warn } from '../../../../src/cli/doctor/finding.js';
import { renderFindings } from '../../../../src/cli/doctor.js';

test('each fix is printed below its problem', () => {
  const text = renderFindings([
    ok('node', 'Node.js 22'),
    warn('go', 'old', 'Update.'),
    fail('terraform', 'none', 'Install.'),
  ]);
  expect(text.split('\n')).toEqual([
    'ok    node       Node.js 22',
    'warn  go         old',
    '                 Update.',
    'fail  terraform  none',
    '                 Install.',
  ]);
});
