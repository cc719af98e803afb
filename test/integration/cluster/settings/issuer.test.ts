import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { settingsOf } from '../../../../src/cluster/settings/reconcile.js';
import { differencesOf, mend } from '../../../../src/cluster/settings/setting.js';
import type { ClusterSpec } from '../../../../src/cluster/spec/cluster-spec.js';
import type { Signer } from '../../../../src/custody/index.js';
import type { EngineClient } from '../../../../src/engine/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { Authority } from '../../../support/engine/authority.js';
import { RunningEngine } from '../../../support/engine/running-engine.js';
import { HAS_VAULT } from '../../../support/engine/test-engine.js';
import { until } from '../../../support/until.js';

const ENGINES = [
  { engine: { name: 'openbao', version: '2.7.2' }, host: '127.64.243.1' } as const,
  ...(HAS_VAULT ? [{ engine: { name: 'vault', version: '1.21.4' }, host: '127.64.243.2' } as const] : []),
];
const CONFIG = 'identity/oidc/config';
/** What matters of the policy that earlier releases gave the role. */
const RELEASED = 'path "sys/policies/acl/quorate-*" { capabilities = ["create", "read", "update", "delete"] }';
const SIGNER = { authorities: async () => ({ server: ['S'], client: ['C'] }), mayHaveIssuers: async () => false };

describe.each(ENGINES)('the issuer of identity tokens on $engine.name', ({ engine, host }) => {
  let server: RunningEngine;
  let root: EngineClient;

  const as = async (role: string) => {
    const { auth } = await root.write('auth/token/create', { policies: [`quorate-${role}`] });
    return root.withToken(String(auth?.['client_token']));
  };
  const settings = async (change: Partial<ClusterSpec> = {}) => {
    const all = await settingsOf(spec(THREE, change), SIGNER as unknown as Signer, { policies: [], auth_methods: [] });
    return all.filter(({ what }) => /^policy|identity/.test(what));
  };
  /** Keeps the settings as a deploy does, and returns what it wrote. */
  const deploy = async (change?: Partial<ClusterSpec>) => {
    const written: string[] = [];
    await mend(await as('configure'), await settings(change), (what) => written.push(what));
    return written;
  };
  /** The claim `iss` of a token for a user who has just logged in. */
  const claimed = async () => {
    const { auth } = await root.write('auth/userpass/login/app', { password: 'of-a-test' });
    const answer = await root.withToken(String(auth?.['client_token'])).read('identity/oidc/token/app');
    const [, claims = ''] = String(answer?.['token']).split('.');
    return JSON.parse(Buffer.from(claims, 'base64url').toString()).iss;
  };

  beforeAll(async () => {
    server = await RunningEngine.start(await Authority.create('issuer'), host, 'a', { engine });
    const keys = await server.client.init({ kind: 'unseal', shares: 1, threshold: 1, protection: 'plaintext' });
    await server.client.unseal({ key: keys.shares[0] ?? '' });
    await until('it leads', async () => (await server.client.health()).code === 200 || { not: 'yet' });
    root = server.client.withToken(keys.rootToken);
    await root.policies.put('quorate-configure', RELEASED);
    await root.policies.put('app', 'path "identity/oidc/token/app" { capabilities = ["read"] }');
    await root.auth.enable('userpass', { type: 'userpass' });
    await root.write('auth/userpass/users/app', { password: 'of-a-test', policies: 'app' });
    await root.write('identity/oidc/key/app', { allowed_client_ids: '*' });
    await root.write('identity/oidc/role/app', { key: 'app' });
  }, 600_000);
  afterAll(() => server?.stop());

  test('is the load balancer and no longer the node, also with the policy of an earlier release', async () => {
    expect(await claimed()).toBe(`https://${host}:8200/v1/identity/oidc`);
    await deploy();
    expect(await claimed()).toBe('https://127.64.205.100:8200/v1/identity/oidc');
    expect(await deploy()).toEqual([]);
  });

  test('is missed by a plan when it is empty, and then becomes the first name with the port', async () => {
    await root.write(CONFIG, { issuer: '' });
    expect(await differencesOf(await as('observer'), await settings())).toEqual([
      'issuer of identity tokens is not set',
    ]);
    await deploy({ names: ['vault.example.test', 'other.example.test'], port: 8443 });
    expect(await claimed()).toBe('https://vault.example.test:8443/v1/identity/oidc');
  });

  test('stays as people have set it', async () => {
    await root.write(CONFIG, { issuer: 'https://id.example.test' });
    expect(await deploy()).toEqual([]);
    expect(await claimed()).toBe('https://id.example.test/v1/identity/oidc');
  });
});
