import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Observation, readPublishedUrls } from '../../../../src/cluster/index.js';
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
const PROVIDER = 'identity/oidc/provider/default';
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
    return all.filter(({ what }) => /^policy|identity|OIDC/.test(what));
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

  const published = (scope: 'quick' | 'observer' | 'all') => {
    const nodes = [{ machine: { id: 'a', address: host } }];
    const observation = { nodes, observed: { cluster: { active: 'a', membership: {} } } };
    return readPublishedUrls({ as }, observation as unknown as Observation, scope);
  };

  test('is also that of the default OIDC provider, unless a client already knows the old one', async () => {
    const issuer = `https://127.64.205.100:8200/v1/${PROVIDER}`;
    expect(await root.read(PROVIDER)).toMatchObject({ issuer, allowed_client_ids: ['*'] });
    await root.write(PROVIDER, { issuer: '' });
    await root.write('identity/oidc/client/wiki', { assignments: 'allow_all' });
    expect(await deploy()).toEqual([]);
    expect((await published('observer')).urls).toContainEqual(
      expect.objectContaining({ path: PROVIDER, followsLeader: true, isUsed: true }),
    );
  });

  test('is read with the URLs of PKI mounts and OIDC roles, but `status` reads only a few mounts', async () => {
    const url = `https://${host}:8200/x`;
    const hasNamespaces = engine.name === 'openbao';
    if (hasNamespaces) await root.write('sys/namespaces/team', {});
    await root
      .inNamespace(hasNamespaces ? 'team/' : '')
      .mounts.enable(hasNamespaces ? 'ca' : 'team/ca', { type: 'pki' });
    for (const path of ['p1', 'p2', 'p3', 'p4']) await root.mounts.enable(path, { type: 'pki' });
    await root.write('p1/root/generate/internal', { common_name: 'root', key_type: 'ec' });
    await root.auth.enable('sso', { type: 'oidc' });
    const written = {
      'p1/issuer/default': { ocsp_servers: url },
      'p2/config/cluster': { path: url },
      'p4/config/urls': { issuing_certificates: url },
      'team/ca/config/urls': { crl_distribution_points: url },
      'auth/sso/role/people': { user_claim: 'sub', allowed_redirect_uris: url },
    };
    for (const [path, body] of Object.entries(written)) await root.write(path, body);
    const { urls, unread } = await published('all');
    expect(unread).toEqual([]);
    expect(new Set(urls.filter((one) => one.url === url).map(({ path }) => path))).toEqual(
      new Set(Object.keys(written)),
    );
    expect((await published('quick')).urls.map(({ path }) => path)).not.toContain('p4/config/urls');
    expect((await published('observer')).unread).toEqual(expect.arrayContaining(['p1/', 'auth/sso/']));
  });

  test('is checked without access to client secrets, or to versioned secrets with the name of a URL setting', async () => {
    await root.mounts.enable('kv', { type: 'kv', options: { version: '2' } });
    const client = await root.read('identity/oidc/client/wiki');
    for (const role of [await as('observer'), await as('configure')]) {
      for (const path of ['identity/oidc/client/wiki', 'kv/data/config/urls', 'kv/data/app/config/cluster']) {
        await expect(role.read(path)).rejects.toMatchObject({ status: 403 });
      }
      await expect(role.write(PROVIDER, { allowed_client_ids: 'x' })).rejects.toMatchObject({ status: 403 });
      const { text } = await role.answer({ method: 'GET', path: 'identity/oidc/client', query: { list: 'true' } });
      expect(text).toContain(client?.['client_id']);
      expect(text).not.toContain(client?.['client_secret']);
    }
  });
});
