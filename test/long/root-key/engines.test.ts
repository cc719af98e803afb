// The operation state in docs/engine-notes.md on which `keys rotate --root` relies.
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { expect, onTestFinished, test } from 'vitest';
import { MasterKey } from '../../../src/custody/index.js';
import { EngineClient, transitServer } from '../../../src/engine/index.js';
import { Authority } from '../../support/engine/authority.js';
import { opensKeyring, reachableKeys, rootKeyIn, storageOf } from '../../support/engine/keyring.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { until } from '../../support/until.js';

const HOST = '127.64.219.1';
const CEREMONIES = {
  vault: 'enable_unauthenticated_access = ["rekey"]',
  openbao: `listener "tcp" {
    address = "${HOST}:8202"
    tls_cert_file = "tls.crt"
    tls_key_file = "tls.key"
    disable_unauthed_rekey_endpoints = false
  }`,
};

test.for([
  ['vault', '1.19.0'],
  ['vault', '1.21.4'],
  ['vault', '2.0.1'],
  ['openbao', '2.6.2'],
  ['openbao', '2.7.2'],
] as const)(
  '%s %s replaces its root key for recovery shares, and the old keyring leads to it',
  async ([name, version]) => {
    const sealKey = new MasterKey().keyOf(1);
    const transit = transitServer('token', () => [sealKey]).listen(0, HOST);
    onTestFinished(() => void transit.close());
    await once(transit, 'listening');
    const hcl = `${CEREMONIES[name]}
  seal "transit" {
    address = "http://${HOST}:${(transit.address() as AddressInfo).port}"
    token = "token"
    mount_path = "transit"
    key_name = "peers"
    disable_renewal = "true"
  }`;
    const ca = await Authority.create('root key');
    const node = await RunningEngine.start(ca, HOST, 'a', { hcl, engine: { name, version } });
    onTestFinished(() => node.stop());
    const open = new EngineClient({
      address: `https://${HOST}:${name === 'vault' ? 8200 : 8202}`,
      tls: { ca: ca.pem },
    });
    onTestFinished(() => open.close());
    const { shares, rootToken } = await node.client.init({
      kind: 'recovery',
      shares: 3,
      threshold: 2,
      protection: 'plaintext',
    });
    const engine = node.client.withToken(rootToken);
    const active = () => until('it is active', async () => (await node.client.health()).code === 200 || { not: 'yet' });
    const take = async () => {
      const file = join(node.home, 'snapshot');
      await pipeline(await engine.raft.snapshot(), createWriteStream(file));
      return await storageOf(file);
    };
    await active();
    const old = await take();
    const oldRoot = rootKeyIn(old, sealKey.key) ?? '';
    const oldKeys = reachableKeys(old, [oldRoot]);
    expect(opensKeyring(old, oldRoot)).toBe(true);

    const api = open.rekey('unseal');
    expect(await api.status()).toMatchObject({ started: false, progress: 0, required: 2 });
    const { nonce } = await api.start({ secret_shares: 1, secret_threshold: 1 });
    await api.update(shares[0] ?? '', nonce);
    expect(await api.status()).toMatchObject({ started: true, nonce, progress: 1, required: 2 });
    expect(await api.update(shares[1] ?? '', nonce)).toMatchObject({ complete: true, keys: [] });
    const rekeyed = await take();
    const newRoot = rootKeyIn(rekeyed, sealKey.key) ?? '';
    expect([opensKeyring(rekeyed, oldRoot), opensKeyring(rekeyed, newRoot)]).toEqual([false, true]);
    expect(reachableKeys(rekeyed, oldKeys)).toContain(newRoot);

    await engine.encryptionKey.rotate();
    const rotated = new Map(await take());
    expect(reachableKeys(rotated, oldKeys)).toContain(newRoot);
    rotated.delete('core/upgrade/1');
    expect(reachableKeys(rotated, oldKeys)).not.toContain(newRoot);

    await node.kill();
    await node.start();
    await active();
  },
);
