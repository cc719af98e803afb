// Two kits take a cluster from three servers to AWS, through the loss of its key there, and back to the servers.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SecretsManager } from '@aws-sdk/client-secrets-manager';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { acquireEngine } from '../../../src/engine/index.js';
import { forgetLocations } from '../../../src/environment/index.js';
import { ByHand } from '../../support/aws/by-hand.js';
import { STATE_BUCKET } from '../../support/aws/platform/buckets.js';
import {
  assertEmptyPlan,
  closeAccount,
  type ProdAccount,
  prodAccount,
  statusOfProd,
} from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { KitHolders } from '../../support/labs/kit-holders.js';
import type { Outcome, RunOptions } from '../../support/labs/lab.js';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 2_400_000;
const VAULT = { name: 'vault', version: '1.21.4' } as const;
const onLine = (line: string) => void process.stdout.write(`${line}\n`);

type Quorate = (args: readonly string[], options: RunOptions) => Promise<Outcome>;

describe.runIf(HAS_RIG && HAS_PROVIDER)('a cluster with three share holders', { timeout }, () => {
  let rented: RentedServers;
  let servers: Server[];
  let account: ProdAccount | undefined;
  let holders: KitHolders;
  let custody: string;
  let clusterId: string | null;
  let token: string;
  let binary: string;
  let [kits, file] = ['', ''];

  const onServers: Quorate = (args, options) => rented.lab.quorate(args, options);
  const onAws: Quorate = (args, options) => aws().world.quorate(aws().lab, args, options);
  const aws = () => account ?? expect.unreachable('the account is open');
  const keys = () => ['--key', holders.key('alice'), holders.key('bob')];
  async function run(
    where: Quorate,
    command: string,
    args: readonly string[] = [],
    { code = 0, ...options }: RunOptions & { code?: number } = {},
  ) {
    const ended = await where([...command.split(' '), rented.lab.environment, ...args], options);
    expect(ended.exitCode, ended.text).toBe(code);
    return ended;
  }
  const vault = async (where: Quorate, line: string) =>
    (await run(where, 'exec', ['--', binary, ...line.split(' ')], { variables: { VAULT_TOKEN: token } })).stdout;
  const restore = async (where: Quorate, args: readonly string[], code = 0) =>
    (await run(where, 'restore', ['--yes', ...holders.options(kits, 'alice', 'carol'), ...args], { code, onLine }))
      .text;
  /** Exports new kits, and takes a snapshot. */
  async function backUp(where: Quorate, name: string): Promise<string> {
    kits = join(holders.dir, name);
    await run(where, 'keys export', ['--to', kits]);
    const { id } = JSON.parse((await run(where, 'snapshot take', ['--json'])).stdout);
    file = (await run(where, 'snapshot pull', [id, '--to', kits])).stdout;
    return id;
  }

  beforeAll(async () => {
    ({ rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']));
    holders = await KitHolders.create(join(rented.lab.home, 'people'), ['alice', 'bob', 'carol']);
    const recipients = ['alice', 'bob', 'carol'].map((name) =>
      readFileSync(join(holders.dir, 'public', `${name}.asc`), 'utf8'),
    );
    custody = `Custody.pgp(${JSON.stringify({ recipients, threshold: 2 })})`;
    const main = join(rented.lab.dir, 'stacks/main.ts');
    const text = readFileSync(main, 'utf8').replace('Engine.parse(engine, options)', 'Engine.file(engine)');
    writeFileSync(main, text.replace('Custody.lab()', custody));
    const { path, sha256 } = await acquireEngine(VAULT, { policy: 'lab' });
    binary = path;
    rented.declare(servers, '', { nodes: 3, engine: { ...VAULT, path, sha256 } });
    await run(onServers, 'deploy', ['--auto-approve']);
    token = (await run(onServers, 'keys root', keys())).stdout;
    await vault(onServers, 'secrets enable kv');
    await vault(onServers, 'kv put kv/servers value=first');
    clusterId = (await rented.lab.status()).cluster_id;
    await backUp(onServers, 'servers');
    await run(onServers, 'destroy', ['--auto-approve']);
    rmSync(rented.lab.store, { recursive: true });
  }, timeout);
  afterAll(async () => {
    if (account) await closeAccount(account);
    await rented?.stop();
  }, timeout);

  test('comes back from three servers in a new AWS account, with the permissions of a deployer', async () => {
    const changes = {
      'nodes: 5': 'nodes: 3',
      'Custody.pgp({ recipients, threshold: Math.floor(recipients.length / 2) + 1 })': custody,
    };
    account = await prodAccount(changes, VAULT, { environment: rented.lab.environment });
    await restore(onAws, ['--snapshot', file]);
    expect(await statusOfProd(aws())).toMatchObject({ cluster_id: clusterId, voters: 3, seal: { type: 'awskms' } });
    expect(await vault(onAws, 'kv get -field=value kv/servers')).toBe('first');
    await assertEmptyPlan(aws());
  });

  test('is drilled there, gets a secret back and puts a snapshot in escrow, although only its machines may use the key', async () => {
    expect((await run(onAws, 'drill restore')).text).toMatch(/the copy runs on .*can be restored: canary found/s);
    await vault(onAws, 'kv delete kv/servers');
    await run(onAws, 'secret restore', ['kv/servers'], { variables: { VAULT_TOKEN: token } });
    expect(await vault(onAws, 'kv get -field=value kv/servers')).toBe('first');
    const escrow = JSON.parse((await run(onAws, 'snapshot escrow', ['--json', ...keys()])).stdout);
    expect(escrow).toMatchObject({ kind: 'escrow', seal: { type: 'shamir' } });
  });

  test('comes back under a new key from its bucket, when key, store and instances are gone and the state is not', async () => {
    const { world, lab } = aws();
    await vault(onAws, 'kv put kv/aws value=second');
    const id = await backUp(onAws, 'aws');
    const copies = () => world.buckets.keysIn(lab.environment, 'snapshots');
    await expect
      .poll(copies, { timeout: 120_000, interval: 2_000 })
      .toContainEqual(expect.stringContaining(`${id}.json`));
    const byHand = await ByHand.in(aws());
    const { s3, kms } = byHand.aws;
    const { Contents = [] } = await s3.listObjectsV2({ Bucket: STATE_BUCKET, Prefix: `quorate/${lab.environment}/` });
    for (const { Key } of Contents) await s3.deleteObject({ Bucket: STATE_BUCKET, Key });
    const secrets = new SecretsManager(world.administrator);
    for (const { ARN: SecretId } of (await secrets.listSecrets({})).SecretList ?? [])
      await secrets.deleteSecret({ SecretId, ForceDeleteWithoutRecovery: true });
    rmSync(lab.store, { recursive: true, force: true });
    // As if the store had been in another bucket, so that the restore has to choose its place.
    await forgetLocations(lab.dir, { stores: [lab.environment], states: [] });

    const instances = (await world.instancesOf(lab.environment)).filter(({ state }) => state === 'running');
    expect(await restore(onAws, [], 1)).toMatch(new RegExp(`QRT-STILL-EXISTS.*${instances[0]?.instance}`));
    await world.lose(instances.map(({ instance }) => instance));
    const lostKey = byHand.idOf('aws_kms_key.quorate_seal');
    await kms.scheduleKeyDeletion({ KeyId: lostKey, PendingWindowInDays: 7 });
    // At the end of the waiting period, KMS deletes the alias with the key. The emulator's time does not pass.
    await kms.deleteAlias({ AliasName: `alias/quorate-${lab.environment}-seal` });

    const before = await copies();
    await restore(onAws, []);
    expect(await statusOfProd(aws())).toMatchObject({ cluster_id: clusterId, voters: 3, seal: { type: 'awskms' } });
    expect((await ByHand.in(aws())).idOf('aws_kms_key.quorate_seal')).not.toBe(lostKey);
    expect(await vault(onAws, 'kv get -field=value kv/aws')).toBe('second');
    expect(await copies()).toEqual(expect.arrayContaining([...before]));
    await assertEmptyPlan(aws());
  });

  test('comes back on three servers when the account is gone', async () => {
    await backUp(onAws, 'last');
    await closeAccount(aws());
    account = undefined;
    await restore(onServers, ['--snapshot', file]);
    expect(await rented.lab.status()).toMatchObject({ cluster_id: clusterId, voters: 3, seal: { type: 'peers' } });
    expect(await vault(onServers, 'kv get -field=value kv/servers')).toBe('first');
    expect(await vault(onServers, 'kv get -field=value kv/aws')).toBe('second');
  });
});
