import { expect, test } from 'vitest';
import { hookOf } from '../../../src/constructs/hook.js';

test('a hook has a timeout of five minutes by default', () => {
  expect(hookOf({ command: ['./check.sh'] })).toEqual({ command: ['./check.sh'], timeout: 300 });
  expect(hookOf({ command: ['./check.sh', '--fast'], timeoutSeconds: 20 }).timeout).toBe(20);
});

test.each([[[]], [['']]])('the command %j is refused', (command) => {
  expect(() => hookOf({ command })).toThrow(/needs an executable/);
});

test.each([0, 3601, 1.5])('a timeout of %s s is refused', (timeoutSeconds) => {
  expect(() => hookOf({ command: ['true'], timeoutSeconds })).toThrow(/from 1 to 3600/);
});
