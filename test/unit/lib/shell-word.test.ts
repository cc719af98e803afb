import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { quotedWord, shellWord } from '../../../src/lib/index.js';

test.each(['monitoring/prometheus.yml', 'my monitoring', "it's $HOME", '', '~'])(
  '%j is one word to a shell',
  (text) => {
    for (const word of [shellWord(text), quotedWord(text)]) {
      expect(execFileSync('sh', ['-c', `printf %s ${word}`], { encoding: 'utf8' })).toBe(text);
    }
  },
);

test('what needs no quotes is shown without', () => {
  expect(shellWord('monitoring/prometheus.yml')).toBe('monitoring/prometheus.yml');
});
