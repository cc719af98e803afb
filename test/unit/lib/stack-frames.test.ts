import { expect, test } from 'vitest';
import { ownFrames } from '../../../src/lib/index.js';

const ROOT = '/home/me/acme (secrets)';

test('of an error in a package, the message and the line of the project are left', () => {
  const printed = `warning before it
${ROOT}/node_modules/quorate/dist/library/index.cjs:13560
    throw new Error(\`received \${nodes}\`);
          ^

Error: received 4
    at slotsFor (${ROOT}/node_modules/quorate/dist/library/index.cjs:13560:11)
    at new LabStack (${ROOT}/stacks/lab.ts:11:21)
    at <anonymous> (${ROOT}/main.ts:6:1)
    at Module._compile (node:internal/modules/cjs/loader:1521:14) {
  code: 'QRT-SOMETHING',
  cure: 'Do something.'
}

Node.js v20.20.2`;
  expect(ownFrames(printed, ROOT)).toBe('warning before it\nError: received 4\n  in stacks/lab.ts:11');
});

test('the excerpt of the own code stays, and what is no stack trace', () => {
  const own = `/home/me/stacks/lab.ts:14
      seal: Seal.nope(),
                 ^

TypeError: Seal.nope is not a function`;
  const frames =
    '    at file:///home/me/stacks/my%20lab.ts:14:18\n    at Module.load (node:internal/modules/cjs/loader:1266:32)';
  expect(ownFrames(`${own}\n${frames}`, '/home/me')).toBe(`${own}\n  in stacks/my lab.ts:14`);
  for (const text of [
    '',
    'no such module',
    'look at node_modules/x:1\nand at it again',
    'wrong:\n  at least one is needed',
  ])
    expect(ownFrames(text, '/home/me')).toBe(text);
});

test('an error that Node.js raises itself has no excerpt of its code, and no properties', () => {
  const message = 'Error: Transform failed with 1 error:\n/home/me/stacks/lab.ts:14:24: ERROR: Unexpected ","';
  const printed = `node:internal/modules/run_main:123
    triggerUncaughtException(
    ^

${message}
    at failureErrorWithLog (/home/me/node_modules/esbuild/lib/main.js:1752:15)
    at /home/me/node_modules/esbuild/lib/main.js:1019:50
    at Array.map (<anonymous>)
    at Pipe.onStreamRead (node:internal/stream_base_commons:191:23) {
  name: 'TransformError'
}`;
  expect(ownFrames(printed, '/home/me')).toBe(message);
});
