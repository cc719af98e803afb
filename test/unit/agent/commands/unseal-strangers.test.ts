import { randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { unseal } from '../../../../src/agent/commands/unseal.js';
import { EngineError } from '../../../../src/engine/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';

const SHARES = ['good 1', 'good 2', 'good 3'];
const isGood = (share: string) => share.startsWith('good');

/**
 * A sealed engine like Vault and OpenBao: it counts shares, and answers 400 and forgets them if a quorum makes no key.
 */
function engine(t: number) {
  let parts: string[] = [];
  let sealed = true;
  const view = () => ({ sealed, progress: sealed ? parts.length : 0, t, n: 3, migration: false });
  return {
    sealStatus: async () => view(),
    unseal: async ({ key, reset }: { key?: string; reset?: boolean }) => {
      if (reset) parts = [];
      if (key !== undefined && sealed && !parts.includes(key)) parts.push(key);
      if (parts.length < t) return view();
      const fits = parts.every(isGood);
      parts = [];
      if (!fits) throw new EngineError('PUT', 'sys/unseal', 400, ['failed to decrypt']);
      sealed = false;
      return view();
    },
  };
}

function sealedNode(t: number) {
  const fake = engine(t);
  const { node } = fakeNode(fake);
  node.memory.update({ listener: 'public' });
  return {
    node,
    stranger: (request: { key?: string; reset?: boolean }) => fake.unseal(request).catch(() => undefined),
  };
}

test('shares still count after a stranger made the engine forget them', async () => {
  const { node, stranger } = sealedNode(2);
  await unseal(node, { key: 'good 1' });
  await stranger({ reset: true });
  expect(await unseal(node, { key: 'good 2' })).toEqual({ sealed: false, progress: 0 });
  expect(node.shares.all).toEqual([]);
});

test('a stranger’s false share is not blamed on the holder who gives the next one, whose share counts', async () => {
  const { node, stranger } = sealedNode(2);
  await stranger({ key: 'none' });
  await expect(unseal(node, { key: 'good 1' })).rejects.toMatchObject({
    code: 'QRT-UNSEAL-DISTURBED',
    message: expect.stringContaining('1 of 2 shares count on'),
  });
  expect(await unseal(node, { key: 'good 2' })).toEqual({ sealed: false, progress: 0 });
});

test('a share that was given with the engine’s own tool counts like the others', async () => {
  const { node, stranger } = sealedNode(3);
  await stranger({ key: 'good 1' });
  expect(await unseal(node, { key: 'good 2' })).toEqual({ sealed: true, progress: 2 });
  expect(await unseal(node, { key: 'good 3' })).toEqual({ sealed: false, progress: 0 });
});

test('holders are told when one share of a quorum is wrong, and can begin again', async () => {
  const { node } = sealedNode(2);
  await unseal(node, { key: 'of another cluster' });
  await expect(unseal(node, { key: 'good 1' })).rejects.toMatchObject({ code: 'QRT-WRONG-SHARE' });
  expect(node.shares.all).toEqual([]);
  await unseal(node, { key: 'good 1' });
  expect(await unseal(node, { key: 'good 2' })).toEqual({ sealed: false, progress: 0 });
});

test('whatever a stranger does, holders unseal the engine with one turn each, and none is blamed', async () => {
  const trick = fc.constantFrom('nothing', 'reset', 'junk', 'junk twice');
  await fc.assert(
    fc.asyncProperty(fc.array(trick, { minLength: 3, maxLength: 3 }), async (tricks) => {
      const { node, stranger } = sealedNode(3);
      for (const [turn, share] of SHARES.entries()) {
        if (tricks[turn] === 'reset') await stranger({ reset: true });
        if (tricks[turn]?.startsWith('junk')) await stranger({ key: randomBytes(8).toString('hex') });
        if (tricks[turn] === 'junk twice') await stranger({ key: randomBytes(8).toString('hex') });
        await unseal(node, { key: share }).catch((error: { code: string }) =>
          expect(error.code).toBe('QRT-UNSEAL-DISTURBED'),
        );
      }
      expect(await node.engine.get().sealStatus()).toMatchObject({ sealed: false });
    }),
    { seed: 1, numRuns: 64 },
  );
});
