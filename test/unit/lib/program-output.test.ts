import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { endOfOutput, howItFailed } from '../../../src/lib/index.js';

describe('the end of a program’s output', () => {
  test.each([
    ['cannot read https://ci:hunter2@mirror.example/simple', 'cannot read https://(masked)@mirror.example/simple'],
    ['export DB_PASSWORD=correct-horse', 'export DB_PASSWORD=(masked)'],
    ['login --token abc123 failed', 'login --token (masked) failed'],
    ['{"secret": "a b c"}', '{"secret": (masked)}'],
    ['wrong PIN 123456', 'wrong PIN (masked)'],
    ['the token has expired', 'the token has expired'],
    ['token: expired', 'token: expired'],
    ['E: Package libssl3_3.0.11-1~deb12u2 has no candidate', 'E: Package libssl3_3.0.11-1~deb12u2 has no candidate'],
  ])('%s', (printed, expected) => {
    expect(endOfOutput(printed)).toBe(expected);
  });

  test('has the last lines, without empty and endless ones', () => {
    const lines = Array.from({ length: 30 }, (_, index) => `line ${index}\n`);
    expect(endOfOutput(lines.join('\n'), 2)).toBe('line 28\nline 29');
    expect(endOfOutput('x'.repeat(9_000)).length).toBeLessThan(400);
  });
});

describe('how a command of the user’s failed', () => {
  const failure = async (script: string, timeout = 60_000) =>
    howItFailed(await execa('sh', ['-c', script], { reject: false, timeout, encoding: 'buffer' }));

  test.each([
    ['exit 3', 'it exited with 3'],
    ['echo not this; exit 3', 'it exited with 3'],
    ['echo first >&2; echo "x509: signed by unknown authority, see /etc/pki/ca.pem" >&2; exit 1', undefined],
    ['echo hunter2 >&2; exit 1', 'it exited with 1'],
    ['echo "cannot log in as ci with hunter2" >&2; exit 1', 'it exited with 1: cannot log in as ci with (masked)'],
    ['echo "key is kJx9QmZp and aBcDeFgHiJk" >&2; exit 1', 'it exited with 1: key is (masked) and (masked)'],
    ['kill -9 $$', 'it was killed by SIGKILL'],
  ])('%s', async (script, expected = 'it exited with 1: x509: signed by unknown authority, see /etc/pki/ca.pem') => {
    expect(await failure(script)).toBe(expected);
  });

  test('names a program that is missing, and one that takes too long', async () => {
    expect(howItFailed(await execa('/not/there', { reject: false }))).toBe('it could not be started (ENOENT)');
    expect(await failure('exec sleep 60', 100)).toBe('it did not finish in time');
  });
});
