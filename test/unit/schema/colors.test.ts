import { expect, test } from 'vitest';
import { paintFor } from '../../../src/schema/index.js';

test('there are colours on a terminal, unless NO_COLOR is set', () => {
  expect(paintFor(true, {})('red', 'x')).toContain('\x1b[31m');
  expect(paintFor(false, {})('red', 'x')).toBe('x');
  expect(paintFor(true, { NO_COLOR: '1' })('red', 'x')).toBe('x');
});
