import fc from 'fast-check';
import { expect, test } from 'vitest';
import { wrap } from '../../../src/lib/wrap.js';

test('breaks between words, loses none, and makes no line wider than the terminal', () => {
  const words = fc.array(fc.stringMatching(/^[a-z]{1,30}$/), { minLength: 1, maxLength: 60, size: 'max' });
  const holds = fc.property(words, (all) => {
    const lines = wrap(`  ${all.join(' ')}`, 80).split('\n');
    for (const line of lines) expect(line).toMatch(/^ {2}\S.{0,77}$/);
    expect(lines.flatMap((line) => line.trim().split(' '))).toEqual(all);
  });
  fc.assert(holds, { seed: 80 });
});

test('keeps commands whole, does not count colours, and leaves text for pipes alone', () => {
  const fix = 'Then run `npx quorate deploy lab`.';
  expect(wrap(fix, 26)).toBe('Then run\n`npx quorate deploy lab`.');
  expect(wrap('\x1b[31mred\x1b[39m text', 8)).not.toContain('\n');
  for (const columns of [undefined, 0]) expect(wrap(fix, columns)).toBe(fix);
});
