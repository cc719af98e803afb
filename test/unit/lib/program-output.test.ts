import { execa } from 'execa';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { endOfOutput, howItFailed, maskSecrets } from '../../../src/lib/index.js';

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

describe('masking', () => {
  test.each([
    [String.raw`body="{\"password\":\"x\",\"a\":1}"`, String.raw`body="{\"password\":(masked),\"a\":1}"`],
    [String.raw`error="password=\"x\" host=db"`, 'error="password=(masked) host=db"'],
    ['dial user:x@tcp(db)/app', 'dial user:(masked)@tcp(db)/app'],
    ['Server=db;Pwd=x;Uid=sa', 'Server=db;Pwd=(masked);Uid=sa'],
    ['Server=db;Pwd={x;y};Uid=sa', 'Server=db;Pwd=(masked);Uid=sa'],
    ['Server=db;Password=x, y;Uid=sa', 'Server=db;Password=(masked);Uid=sa'],
    ['https://ci:a/b@mirror/simple', 'https://(masked)@mirror/simple'],
    ['https://ci@acme:a@b@mirror/simple', 'https://(masked)@mirror/simple'],
    ['postgres://app:12/b@db:5432/app', 'postgres://(masked)@db:5432/app'],
    ["WITH PASSWORD 'a''b' VALID", 'WITH PASSWORD (masked) VALID'],
    ['bindpass="cut of\nnext line', 'bindpass=(masked)\nnext line'],
  ])('%s', (text, expected) => {
    expect(maskSecrets(text)).toBe(expected);
  });

  test.each([
    'https://10.0.0.1:8200/v1/auth/ldap/login/ann@example.com',
    '{{username}}:{{password}}@tcp(db:3306)/',
    'postgres://{{username}}:{{password}}@db:5432/app',
    'type=token path=token/',
  ])('leaves %s', (text) => {
    expect(maskSecrets(text)).toBe(text);
  });

  test('hides all of a password and keeps what follows, however often the text was quoted', () => {
    const form = (characters: string, write: (password: string) => string) =>
      fc.string({ unit: fc.constantFrom('Z', ...characters) }).map((rest) => write(`Z${rest}`));
    const text = fc.oneof(
      form(`"\\' ,;}`, (password) => JSON.stringify({ password, token: password, host: 'kept' })),
      form(`"\\' ,;}`, (password) => `password=${JSON.stringify(password)} pin=${JSON.stringify(password)} kept`),
      form("/@:#?'1", (password) => `postgres://app:${password}@kept/app`),
      form('/@#?1', (password) => `https://app:${password}@kept/app`),
      form("/@:#?'1", (password) => `app:${password}@tcp(kept)/app`),
    );
    const quoted = (line: string, times: number): string => (times ? quoted(JSON.stringify(line), times - 1) : line);
    const property = fc.property(text, fc.nat(3), (line, times) => {
      expect(maskSecrets(quoted(line, times))).toMatch(/^[^Z]*kept[^Z]*$/);
    });
    fc.assert(property, { seed: 18, numRuns: 1000 });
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
