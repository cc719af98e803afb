import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { transitServer } from '../../../src/engine/index.js';
import type { EngineRelease, SealKey } from '../../../src/schema/index.js';
import { Authority } from '../engine/authority.js';
import { RunningEngine } from '../engine/running-engine.js';
import { until } from '../until.js';

interface Options {
  readonly engine: EngineRelease;
  readonly host: string;
  /** Of an auto-seal: `static` on OpenBao and `transit` on Vault, as with the peer seal. @default the Shamir seal */
  readonly key?: SealKey | undefined;
  /** A majority of them is needed. */
  readonly shares: number;
}

/** A snapshot that a real engine wrote, and its shares in hexadecimal. The engine is gone afterwards. */
export async function sealedSnapshot({ engine, host, key, shares }: Options) {
  const transit = transitServer('token', () => (key ? [key] : [])).listen(0, '127.0.0.1');
  await once(transit, 'listening');
  const address = `http://127.0.0.1:${(transit.address() as AddressInfo).port}`;
  const stanza =
    engine.name === 'openbao'
      ? `seal "static" {\ncurrent_key_id = "${key?.id}"\ncurrent_key = "${key?.key}"\n}`
      : `seal "transit" {\naddress = "${address}"\ntoken = "token"\nmount_path = "transit"\nkey_name = "peers"\ndisable_renewal = "true"\n}`;
  let server: RunningEngine | undefined;
  try {
    server = await RunningEngine.start(await Authority.create('test'), host, 'a', { engine, hcl: key ? stanza : '' });
    const { client } = server;
    const threshold = Math.floor(shares / 2) + 1;
    const reply = await client.init({ kind: key ? 'recovery' : 'unseal', shares, threshold, protection: 'plaintext' });
    if (!key) for (const share of reply.shares.slice(0, threshold)) await client.unseal({ key: share });
    await until('it is active', async () => (await client.health()).code === 200 || { not: 'yet' });
    return { archive: await buffer(await client.withToken(reply.rootToken).raft.snapshot()), shares: reply.shares };
  } finally {
    await server?.stop();
    transit.close();
  }
}
