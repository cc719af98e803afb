import { expect, test } from 'vitest';
import { newsCommand } from '../../../src/cli/engine/news.js';
import { call } from '../../support/cli/called.js';
import { NOW, vendors } from '../../support/engine/acquire/vendors.js';

async function news(...args: string[]) {
  const { root, options } = await vendors();
  return await call(({ print, note }) => newsCommand({ print, note, ...options }, () => NOW), root, args);
}

test('prints the minor releases that get fixes, with the date', async () => {
  const { exitCode, stdout } = await news('openbao');
  expect(exitCode).toBe(0);
  expect(stdout.split('\n').slice(0, 2)).toEqual([
    'GETS FIXES    NEWEST  STATE  LAST SECURITY FIX  AS OF',
    'openbao 90.1  90.1.1  safe   90.1.1             2090-06-01',
  ]);
});

test('a vendor that cannot be asked is exit 1 and "not known", and the other is refreshed', async () => {
  const { exitCode, stdout, stderr } = await news();
  expect(exitCode).toBe(1);
  expect(stderr).toContain('vault was not refreshed');
  expect(stdout).toMatch(/^vault \S+ +\S+ +not known /m);
  expect(stdout).toMatch(/^openbao 90\.1 +90\.1\.1 +safe /m);
});

test('--json has the same, with the error of each engine', async () => {
  expect(JSON.parse((await news('--json')).stdout).engines).toMatchObject([
    { name: 'vault', supported: [{ state: 'unknown' }], error: { code: 'QRT-ENGINE-NOT-FOUND' } },
    { name: 'openbao', as_of: '2090-06-01', supported: [{ newest: '90.1.1', state: 'safe' }], error: null },
  ]);
});
