// Long tests that repeat random faults, or move much data, have a short form and a long one.
import { randomInt } from 'node:crypto';

/** Whether this run has the long forms. */
export const SOAK = process.env['QUORATE_SOAK'] === '1';

/** Cases that only the long form runs: they combine values that other cases, or other suites, have already. */
export function soakOnly<const Cases extends readonly unknown[]>(...cases: Cases): readonly Cases[number][] {
  return SOAK ? cases : [];
}

/** For assertions that do not depend on the engine: this engine, or both in the long form. */
export function oneEngine(name: 'vault' | 'openbao'): readonly ('vault' | 'openbao')[] {
  return SOAK ? ['vault', 'openbao'] : [name];
}

/** `QUORATE_SEED`, or another seed in every run. It is printed, so that a failure can be repeated. */
export function chooseSeed(): number {
  const given = process.env['QUORATE_SEED'];
  if (given && !/^\d{1,9}$/.test(given)) throw new Error(`QUORATE_SEED is a whole number, received "${given}"`);
  const seed = given ? Number(given) : randomInt(1, 1_000_000);
  process.stdout.write(`To repeat the random choices of this run, set QUORATE_SEED=${seed}\n`);
  return seed;
}
