import { type EngineClient, engineCapabilities } from '../../../src/engine/index.js';
import type { EngineRelease } from '../../../src/schema/index.js';
import type { RunningEngine } from '../engine/running-engine.js';
import { until } from '../until.js';

export type InitReply = Awaited<ReturnType<EngineClient['init']>>;

/**
 * Sets up a single server by hand: three of five shares, and some data in it.
 *
 * @param kind of shares: `recovery` with an auto-seal. @default unseal
 */
export async function byHand(
  { client, auditFile }: RunningEngine,
  engine: EngineRelease = { name: 'vault', version: '1.21.4' },
  kind: 'unseal' | 'recovery' = 'unseal',
): Promise<{ readonly root: EngineClient; readonly keys: InitReply }> {
  const keys = await client.init({ kind, shares: 5, threshold: 3, protection: 'plaintext' });
  if (kind === 'unseal') for (const key of keys.shares.slice(0, 3)) await client.unseal({ key });
  const root = client.withToken(keys.rootToken);
  await until('it leads', async () => (await client.health()).code === 200 || { not: 'yet' });
  await root.mounts.enable('secret', { type: 'kv', options: { version: '2' } });
  await until('the mount takes writes', () =>
    root
      .kv2('secret')
      .put('app/db', { password: 'kept' })
      .catch((error: unknown) => ({ not: error })),
  );
  if (engineCapabilities(engine).auditByApi) {
    await root.audit.enable('own', { type: 'file', options: { file_path: auditFile } });
  }
  await root.policies
    .put('twice', 'path "a/*" { capabilities = ["read"] capabilities = ["list"] }')
    .catch(() => undefined);
  await root.auth.enable('approle', { type: 'approle' });
  await root.write('auth/approle/role/app', { token_policies: 'default' });
  return { root, keys };
}

/** A snapshot, as `operator raft snapshot save` writes it. */
export async function snapshotOf(root: EngineClient): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of await root.raft.snapshot()) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}
