import { randomBytes } from 'node:crypto';
import type { Lab } from './lab.js';
import { type LabAccess, MOUNT } from './lab-access.js';

/** Base64 turns three bytes into four, so each value has 64 KiB. */
const VALUE_BYTES = 48 * 1024;
const AT_ONCE = 16;
const KEPT = 512;

/** Writes this many secrets of 64 KiB as `large/NUMBER`. Returns a sample of them. */
export async function fill(lab: Lab, access: LabAccess, values: number): Promise<Map<number, string>> {
  const { leader, nodes } = await lab.status();
  const address = nodes.find(({ id }) => id === leader)?.address ?? '';
  await access.prepareMount(address);
  const kept = new Map<number, string>();
  let next = 0;
  const workers = Array.from({ length: AT_ONCE }, async () => {
    for (let number = next++; number < values; number = next++) {
      const value = randomBytes(VALUE_BYTES).toString('base64');
      await (await access.admin(address)).kv2(MOUNT).put(`large/${number}`, { value }, { deadlineMs: 60_000 });
      if (number % KEPT === 0) kept.set(number, value);
    }
  });
  await Promise.all(workers);
  return kept;
}
