import { expect, test } from 'vitest';
import { keepSealCredentials, sealCredentials, WorkingStore } from '../../../../src/custody/index.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

test('credentials are kept under their name and never replaced, because nodes would not learn of it', async () => {
  const working = new WorkingStore(new MemoryStore());
  expect(await keepSealCredentials(working, '1', 'secret-one')).toBe(true);
  expect(await keepSealCredentials(working, '1', 'secret-one')).toBe(false);
  const refused = await keepSealCredentials(working, '1', 'secret-two').catch((error: unknown) => error);
  expect(refused).toMatchObject({ code: 'QRT-SEAL-CREDENTIALS', fix: expect.stringContaining('--id') });
  expect(String(refused)).not.toMatch(/secret-/);
  await keepSealCredentials(working, '2', 'secret-two');
  expect([await sealCredentials(working, '1'), await sealCredentials(working, '2')]).toEqual([
    'secret-one',
    'secret-two',
  ]);
});

test('credentials that nobody has stored are refused with the command that stores them', async () => {
  await expect(sealCredentials(new WorkingStore(new MemoryStore()), 'x')).rejects.toMatchObject({
    code: 'QRT-SEAL-CREDENTIALS',
    fix: expect.stringContaining('quorate keys credentials ENV --id x'),
  });
});
