import type { IncomingMessage, ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { decodeRootToken, EngineClient, type EngineInitRequest } from '../../../../src/engine/index.js';
import { Authority } from '../../../support/engine/authority.js';
import { TlsServer } from '../../../support/engine/tls-server.js';

let server: TlsServer;
let client: EngineClient;
const bodies: unknown[] = [];

beforeAll(async () => {
  const authority = await Authority.create('test authority');
  server = await TlsServer.start(
    authority,
    '127.64.202.2',
    async (request: IncomingMessage, response: ServerResponse) => {
      bodies.push(await json(request));
      response.end(JSON.stringify({ keys: [], keys_base64: ['u'], recovery_keys_base64: ['r'], root_token: 'pgp' }));
    },
  );
  client = new EngineClient({ address: server.address, tls: { ca: authority.pem } });
});

afterAll(async () => {
  await client.close();
  await server.stop();
});

const request = (change: Partial<EngineInitRequest> = {}): EngineInitRequest => ({
  kind: 'recovery',
  shares: 2,
  threshold: 2,
  protection: { shareKeys: ['a', 'b'], rootTokenKey: 'c' },
  ...change,
});

test('the client requests recovery shares for an auto-unsealed cluster, and unseal shares for Shamir', async () => {
  bodies.length = 0;
  expect(await client.init(request())).toMatchObject({ sharesBase64: ['r'], rootToken: 'pgp' });
  expect(await client.init(request({ kind: 'unseal' }))).toMatchObject({ sharesBase64: ['u'] });
  expect(bodies).toEqual([
    { recovery_shares: 2, recovery_threshold: 2, recovery_pgp_keys: ['a', 'b'], root_token_pgp_key: 'c' },
    { secret_shares: 2, secret_threshold: 2, pgp_keys: ['a', 'b'], root_token_pgp_key: 'c' },
  ]);
});

test('an empty or missing key is never sent to the engine, which would then return secrets unencrypted', async () => {
  bodies.length = 0;
  const empty = { shareKeys: ['a', 'b'], rootTokenKey: '' };
  await expect(client.init(request({ protection: empty }))).rejects.toThrow('root token key');
  const few = { shareKeys: ['a'], rootTokenKey: 'c' };
  await expect(client.init(request({ protection: few }))).rejects.toThrow('expected 2, received 1');
  const blank = { shareKeys: ['a', ''], rootTokenKey: 'c' };
  await expect(client.init(request({ protection: blank }))).rejects.toThrow('non-empty');
  expect(bodies).toEqual([]);
});

test('a token is decoded with its one-time password, and a password of another length is refused', () => {
  const token = 'hvs.abc';
  const otp = 'OTPotp7';
  const encoded = Buffer.from([...Buffer.from(token)].map((byte, i) => byte ^ otp.charCodeAt(i))).toString('base64');
  expect(decodeRootToken(encoded.replace(/=+$/, ''), otp)).toBe(token);
  expect(() => decodeRootToken(encoded, 'short')).toThrow('7 and 5 bytes');
});
