import { afterAll, beforeAll, vi } from 'vitest';
import { type Cloud, startFront } from './front.js';

/** Leads this process to a cloud for the tests of a suite, and returns the variables for other programs. */
export function reachedHere(cloud: Cloud): () => Awaited<ReturnType<typeof startFront>> {
  let front: Awaited<ReturnType<typeof startFront>>;
  beforeAll(async () => {
    front = await startFront(cloud);
    // Node.js reads further authorities only when it starts. The proxy leads to nothing but this cloud.
    const own = { https_proxy: '', no_proxy: undefined, NODE_TLS_REJECT_UNAUTHORIZED: '0' };
    for (const [name, value] of Object.entries({ ...own, ...front.variables })) vi.stubEnv(name, value);
  });
  afterAll(() => {
    vi.unstubAllEnvs();
    front.stop();
  });
  return () => front;
}
