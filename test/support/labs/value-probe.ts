import type { Probe } from '../../../src/rollout-report/canary/probe.js';

/**
 * Writes numbered values to a version 2 key-value mount, one key for each number, and reads all of them back at the
 * end. The client needs a token that may use the mount.
 */
export function valueProbe(mount: string, dir: string): Probe<null> {
  const key = (number: number) => `${dir}/${number}`;
  return {
    proveAfterMs: null,
    write: async (client, number, call) => {
      await client.kv2(mount).put(key(number), { number }, call);
      return null;
    },
    prove: async (client, number, _receipt, call) => {
      const found = await client.kv2(mount).get(key(number), call);
      return found?.data['number'] === number;
    },
  };
}
