import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { execa } from 'execa';
import { describe, expect, onTestFinished, test } from 'vitest';
import { onAzure } from '../../../../src/agent/azure/identities.js';
import { giveEngineItsTokens } from '../../../../src/agent/cloud.js';
import { onGoogle } from '../../../../src/agent/google/identities.js';
import { BalancerChecks } from '../../../../src/agent/http/probe.js';
import { awaitKeyAccess } from '../../../../src/agent/prepare/key-access.js';
import { sealStanza } from '../../../../src/engine/index.js';
import { deniedToOperator, sealAccess, sealEndpoints, settingsOf } from '../../../../src/sandbox/cluster-seal.js';
import { Isolation, temporaryPaths } from '../../../../src/sandbox/isolation.js';
import { Sandbox } from '../../../../src/sandbox/sandbox.js';
import { CREDENTIALS_PORT } from '../../../../src/schema/index.js';
import { playAzure } from '../../../support/clouds/azure/azure.js';
import { completed } from '../../../support/clouds/azure/objects.js';
import { ROLES, ROOT, roleId, TENANT } from '../../../support/clouds/azure/world.js';
import { playGoogle } from '../../../support/clouds/google/google.js';
import { PROJECT, REGION } from '../../../support/clouds/google/world.js';
import { reachedHere } from '../../../support/clouds/here.js';
import { testEngine } from '../../../support/engine/test-engine.js';
import { EVERYTHING } from '../../../support/everything.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';
import { until } from '../../../support/until.js';

const [azure, google] = [playAzure(), playGoogle()];

/** What a stack makes: a machine with two identities, and a key that only the engine's may use. */
async function makeAzure(): Promise<void> {
  const { world } = azure;
  const at = (object: string) => `${ROOT}/resourceGroups/hub/providers/Microsoft.${object}`;
  const identities = ['agent', 'engine'].map(
    (who) =>
      world.add(at(`ManagedIdentity/userAssignedIdentities/${who}`), {
        properties: { clientId: who, principalId: who },
      }).id,
  );
  world.add(at('Compute/virtualMachines/a'), {
    identity: { userAssignedIdentities: Object.fromEntries(identities.map((id) => [id, {}])) },
  });
  const scope = `${world.add(at('KeyVault/vaults/acme'), {}).id}/keys/seal`;
  const key = {
    type: 'Microsoft.KeyVault/vaults/keys',
    name: 'acme/seal',
    properties: { keySize: 2048, keyOps: ['wrapKey', 'unwrapKey'] },
  };
  await completed(world, at('Resources/deployments/key'), { properties: { template: { resources: [key] } } });
  const roleDefinitionId = roleId(Object.keys(ROLES)[0] ?? '');
  world.add(`${scope}/providers/Microsoft.Authorization/roleAssignments/1`, {
    properties: { scope, principalId: 'engine', roleDefinitionId },
  });
}

async function makeGoogle(): Promise<void> {
  const { objects, policies } = google.world;
  const key = `projects/${PROJECT}/locations/${REGION}/keyRings/acme/cryptoKeys/seal`;
  const granting = (who: string, ...roles: string[]) => ({
    bindings: roles.map((role) => ({ role: `roles/${role}`, members: [`serviceAccount:${who}`] })),
  });
  objects.set('instances/a', { metadata: { items: [] }, serviceAccounts: [{ email: 'agent' }] });
  objects.set(key, { primary: { name: `${key}/cryptoKeyVersions/1`, state: 'ENABLED' } });
  policies.set(key, granting('engine', 'cloudkms.viewer', 'cloudkms.cryptoKeyEncrypterDecrypter'));
  policies.set(`projects/${PROJECT}/serviceAccounts/engine`, granting('agent', 'iam.serviceAccountTokenCreator'));
}

const CLOUDS = [
  {
    cloud: azure,
    make: makeAzure,
    key: 'https://acme.vault.azure.net/keys/seal',
    /** The operator's data actions or permissions. */
    grant: (may: boolean) => {
      const actions = ['keys/read', 'keys/wrap/action', 'keys/unwrap/action'];
      azure.world.role = {
        Actions: [],
        DataActions: may ? actions.map((action) => `Microsoft.KeyVault/vaults/${action}`) : [],
      };
    },
    identities: (service: string) => onAzure({ agent: 'agent', engine: 'engine' }, service),
    seal: { type: 'azurekeyvault', tenant_id: TENANT, vault_name: 'acme', key_name: 'seal', client_id: 'engine' },
    forbidden: [
      ['/engine?resource=https://vault.azure.net', {}],
      ['/engine?resource=https://storage.azure.com&client_id=agent', { 'x-identity-header': 'quorate' }],
    ],
  },
  {
    cloud: google,
    make: makeGoogle,
    key: `projects/${PROJECT}/locations/${REGION}/keyRings/acme/cryptoKeys/seal`,
    grant: (may: boolean) => {
      const names = ['cryptoKeys.get', 'cryptoKeyVersions.useToEncrypt', 'cryptoKeyVersions.useToDecrypt'];
      google.world.role = { includedPermissions: may ? names.map((name) => `cloudkms.${name}`) : [] };
    },
    identities: (service: string) => onGoogle({ project: PROJECT, engine: 'engine' }, service),
    seal: { type: 'gcpckms', project: PROJECT, region: REGION, key_ring: 'acme', crypto_key: 'seal' },
    forbidden: [
      ['/computeMetadata/v1/instance/service-accounts/default/token', {}],
      ['/computeMetadata/v1/instance/attributes/user-data', { 'metadata-flavor': 'Google' }],
    ],
  },
] as const;

const ENGINES: readonly (readonly ['vault' | 'openbao', string])[] = EVERYTHING
  ? [
      ['vault', '1.19.0'],
      ['vault', '2.0.1'],
    ]
  : [['openbao', '2.6.2']];

describe.each(CLOUDS)(
  'an agent that gives its engine the tokens for $seal.type',
  ({ cloud, make, key, grant, identities, seal, forbidden }) => {
    const front = reachedHere(cloud);

    async function serving() {
      await make();
      const own = identities(`http://127.0.0.1:${front().ports.metadata}`);
      const server = await giveEngineItsTokens(own, (reason) => cloud.complaints.push(reason), 0);
      onTestFinished(() => server.close().closeAllConnections());
      return { own, port: (server.address() as AddressInfo).port };
    }

    test.each(ENGINES)('has %s %s unseal by itself after a restart', async (name, version) => {
      const [{ own, port }, dir, binary] = [await serving(), await temporaryDir(), await testEngine(version, name)];
      const socket = join(dir, 'api');
      const stanza = sealStanza(seal, { token: undefined, serverCa: '', keys: [] });
      writeFileSync(
        join(dir, 'hcl'),
        `disable_mlock = true\nstorage "file" { path = "${dir}/data" }\nlistener "unix" { address = "${socket}" }\n${stanza}`,
      );
      const reported = Object.entries(own.variables).map(([variable, value]) => [
        variable,
        value.replace(String(CREDENTIALS_PORT), String(port)),
      ]);
      const { HTTPS_PROXY, NO_PROXY, SSL_CERT_FILE } = front().variables;
      const env = { HOME: dir, HTTPS_PROXY, NO_PROXY, SSL_CERT_FILE, ...Object.fromEntries(reported) };
      const ask = (path: string, ...more: string[]) =>
        execa('curl', ['-sf', '--unix-socket', socket, `http://engine/v1/sys/${path}`, ...more]);
      async function run(work: () => Promise<unknown>): Promise<void> {
        const engine = execa(binary, ['server', `-config=${dir}/hcl`], {
          env,
          extendEnv: false,
          reject: false,
          all: true,
        });
        const ended = engine.then(({ all }) => Promise.reject(new Error(all)));
        await Promise.race([work(), ended]).finally(() => engine.kill('SIGKILL'));
        await engine;
      }
      const answers = (path: string) =>
        until(`${path} answers`, () => ask(path).catch((error: unknown) => ({ not: error })), 60_000);
      await run(
        async () =>
          (await answers('init')) &&
          (await ask('init', '-X', 'PUT', '-d', '{"recovery_shares":1,"recovery_threshold":1}')),
      );
      await run(async () => expect(JSON.parse((await answers('health')).stdout)).toMatchObject({ sealed: false }));
      expect(cloud.complaints).toEqual([]);
    });

    test.each(ENGINES)("is not needed in the sandbox, where %s %s uses the operator's login", async (name, version) => {
      await make();
      const program = { release: { name, version }, path: await testEngine(version, name) };
      const access = await sealAccess({} as never, seal, {} as never, '');
      const settings = settingsOf(seal, access, []);
      const openings = [...sealEndpoints(seal), ...(access.servers ?? [])];
      const isolation = await Isolation.open(await temporaryPaths(), openings, settings);
      onTestFinished(() => isolation.close());
      const sandbox = await Sandbox.in(isolation, AbortSignal.timeout(120_000));

      grant(false);
      const denied = await sandbox.initialize(program, settings).catch((error) => deniedToOperator(seal, error));
      expect(denied).toMatchObject({ code: 'QRT-FENCE', fix: expect.stringMatching(/You need .*on the key/) });
      expect(denied).toMatchObject({ message: expect.stringMatching(/403|Permission ?Denied/i) });

      grant(true);
      const root = await sandbox.initialize(program, settings);
      await root.policies.put('kept', 'path "kept" { capabilities = ["read"] }');
      const [token, archive] = [root.tokenInUse ?? '', await buffer(await root.raft.snapshot())];
      const { raft } = await sandbox.initialize(program, settings);
      await sandbox.restore(() => raft.snapshotRestore(Readable.from([archive]), { force: false }));
      await sandbox.restart(program, settings, []);
      expect(await sandbox.engine.withToken(token).policies.get('kept')).toContain('"kept"');
      await sandbox.engine.close();
    });

    test("lets a set-up wait until the engine's new role has reached the key, and no longer than its limit", async () => {
      const { own } = await serving();
      const { roles } = cloud.world;
      onTestFinished(() => void Object.assign(roles, { delayMs: 0 }));
      roles.delayMs = 600_000;
      expect(await awaitKeyAccess(own.mayUseKey, key, { deadlineMs: 1 })).toContain('may still not');
      roles.delayMs = 2_000;
      expect(await awaitKeyAccess(own.mayUseKey, key)).toBe('the engine may use its key');
      expect([roles.hasReached('engine'), cloud.complaints]).toEqual([true, []]);
    });

    test("gives nothing to a request without the library's header, and nothing of the machine's own", async () => {
      const { own, port } = await serving();
      for (const [path, headers] of forbidden)
        expect((await fetch(`http://127.0.0.1:${port}${path}`, { headers })).status).toBe(404);
      expect(JSON.stringify(cloud.world.tokens.get(await own.storageToken()))).toContain('"agent"');
    });
  },
);

test("a node knows for how long a cloud's balancer has found it ready", () => {
  const checks = new BalancerChecks(['35.191.0.0/16']);
  const [balancer, operator] = ['35.191.0.9', '10.1.0.5'];
  const calls = [
    [operator, true, 0],
    [balancer, true, 1],
    [operator, true, 9],
    [balancer, true, 6],
    [operator, false, 7],
    [balancer, false, 11],
    [balancer, true, 16],
    [balancer, true, 21],
    [operator, true, 42],
  ] as const;
  expect(calls.map(([caller, isReady, second]) => checks.note(caller, isReady, second * 1_000) / 1_000)).toEqual([
    0, 0, 0, 5, 5, 0, 0, 5, 0,
  ]);
});
