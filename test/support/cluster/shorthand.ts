import type { AnyStep } from '../../../src/schema/index.js';

/** Fields that say where a step comes from, not what it does. */
const BESIDE = ['leader', 'from', 'rollout', 'reason', 'differences'];

/** A step in the notation of the tests: its type and the values of its fields. No word of the product is in it. */
export function inShort({ type, ...fields }: AnyStep): string {
  const values = Object.entries(fields).flatMap(([name, value]: [string, unknown]) => {
    if (BESIDE.includes(name) || value === false) return [];
    if (value === true) return name;
    return Array.isArray(value) || typeof value !== 'object' ? value : [];
  });
  return [type, ...values].join(' ');
}
