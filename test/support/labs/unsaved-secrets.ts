import { type EngineClient, EngineError } from '../../../src/engine/index.js';
import { until } from '../until.js';

/** Enables a KV mount whose first write fails, after which OpenBao has its salt only in memory. */
export async function mountWithoutSalt(leader: EngineClient, path: string) {
  await leader.mounts.enable(path, { type: 'kv', options: { version: '2' } });
  const mount = leader.kv2(path);
  await until('the first write is refused as too large', async () => {
    const answer = await mount.put('keystore', { file: 'x'.repeat(1_100_000) }).catch((error: unknown) => error);
    return (answer instanceof EngineError && answer.says('too large')) || { not: answer };
  });
  return mount;
}
