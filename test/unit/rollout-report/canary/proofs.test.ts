import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { EngineClient } from '../../../../src/engine/index.js';
import type { Probe } from '../../../../src/rollout-report/canary/probe.js';
import { Proofs } from '../../../../src/rollout-report/canary/proofs.js';

const PATIENCE_MS = 300;
const NOBODY = {} as EngineClient;

/** Proofs for this many writes, each of them proven by this function. */
function proofsOf(writes: number, prove: (number: number) => Promise<boolean | undefined>): Proofs<null> {
  const probe: Probe<null> = { proveAfterMs: null, write: async () => null, prove: (_, number) => prove(number) };
  const proofs = new Proofs(probe, NOBODY, { deadlineMs: 1_000 });
  for (let number = 1; number <= writes; number += 1) proofs.add(number, null);
  return proofs;
}

test('proofs wait for a slow cluster as long as new verdicts arrive', async () => {
  const writes = 200;
  const proofs = proofsOf(writes, async (number) => {
    await delay(50);
    return number !== 7;
  });
  const began = performance.now();
  await proofs.proveAll(PATIENCE_MS);
  expect(performance.now() - began).toBeGreaterThan(PATIENCE_MS);
  const verdicts = Array.from({ length: writes }, (_, index) => proofs.of(index + 1));
  expect(verdicts.filter((verdict) => verdict === 'kept')).toHaveLength(writes - 1);
  expect(proofs.of(7)).toBe('lost');
});

test('a proof that fails at first is tried again', async () => {
  const asked: number[] = [];
  const proofs = proofsOf(1, async (number) => {
    asked.push(number);
    if (asked.length < 3) throw new Error('no leader');
    return true;
  });
  await proofs.proveAll(PATIENCE_MS);
  expect([proofs.of(1), asked.length]).toEqual(['kept', 3]);
});

test('proofs give up on a cluster that does not answer, however many writes are left', async () => {
  const proofs = proofsOf(5_000, async () => {
    await delay(50);
    throw new Error('no answer');
  });
  const began = performance.now();
  await proofs.proveAll(PATIENCE_MS);
  expect(performance.now() - began).toBeLessThan(100 * PATIENCE_MS);
  expect(proofs.of(1)).toBe('unknown');
});
