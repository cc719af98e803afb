import { expect, test } from 'vitest';
import { isStoreKey } from '../../../src/state/index.js';
import { STORE_ROOTS } from '../../../src/state/store-keys.js';

test.each([
  'bakes/1767225600000-0a1b2c3d/9f86d081',
  'cluster/spec',
  'custody/sealed/vault/entry',
  'custody/sealed/vault/archive/deploy-5f0c92ab',
  'drills/restore/2026-01-01T00-00-00-000Z',
  'heal',
  'history/losses/2026-01-01T00-00-00-000Z-a-9abcdef0',
  'history/operations/00000007',
  'journal/00000007/000001',
  'machines/a-9abcdef0',
  'reports/deploy-5f0c92ab.html',
  'secrets/working/authorities',
  'working/keys/seal-credentials-1',
])('%s is a document of a store', (key) => {
  expect(isStoreKey(key)).toBe(true);
  expect(STORE_ROOTS.some((root) => (root.endsWith('/') ? key.startsWith(root) : key === root))).toBe(true);
});

test.each([
  'terraform.tfstate',
  'quorate/prod/lock',
  'lock.txt',
  'lock/1',
  'cluster/specification',
  'cluster/spec/1',
  'journal/2026/january',
  'machines/a-9abcdef0/machine.json',
  'reports/sales-20260101.json',
  'secrets/cluster/spec',
  'secrets/app',
  'working/notes',
])('%s is somebody else’s', (key) => {
  expect(isStoreKey(key)).toBe(false);
});
