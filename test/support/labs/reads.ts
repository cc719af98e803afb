import { expect } from 'vitest';
import type { EngineClient } from '../../../src/engine/index.js';
import { until } from '../until.js';
import { MOUNT } from './lab-access.js';

/**
 * Waits until a read returns this value, after a moment without a leader.
 */
export async function reads(client: EngineClient, name: string, value: string): Promise<void> {
  await until(`${client.address} reads ${name}`, async () => {
    const found = await client
      .kv2(MOUNT)
      .get(name)
      .then(
        (secret) => secret?.data['value'],
        (error: unknown) => error,
      );
    return found === value || { not: found };
  });
}

/** Expects this value at once: standbys ask their leader. */
export async function expectRead(client: EngineClient, name: string, value: string): Promise<void> {
  expect((await client.kv2(MOUNT).get(name))?.data).toEqual({ value });
}
