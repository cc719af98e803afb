import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { EngineRelease } from '../../../src/schema/index.js';
import { sealPlugin } from '../../support/agent/seal-plugins.js';
import { ACCOUNT } from '../../support/aws/platform/network.js';
import {
  changeStack,
  closeAccount,
  DEPLOYS,
  deployProd,
  type ProdAccount,
  prodAccount,
  statusOfProd,
} from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { Authority } from '../../support/engine/authority.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { byHand, snapshotOf } from '../../support/labs/by-hand.js';
import { soakOnly } from '../../support/soak.js';

const HOST = `127.98.${randomInt(256)}.${randomInt(1, 255)}`;
const BOUNDARY = `arn:aws:iam::${ACCOUNT}:policy/acme-boundary`;
const WAITS = "nodes: 3,\n      standbyOf: 'outside',";
const RELEASES: readonly EngineRelease[] = [
  ...soakOnly({ name: 'vault', version: '1.21.4' }),
  { name: 'openbao', version: '2.7.2' },
];

describe.runIf(HAS_MACHINES && HAS_PROVIDER).each(RELEASES)(
  'a single server of $name with Shamir, adopted on emulated AWS where roles need a boundary and operators an endpoint',
  DEPLOYS,
  (release) => {
    let account: ProdAccount;
    let shares: readonly string[];
    let clusterId: string | undefined;
    let file: string;

    const quorate = (args: readonly string[], input = '') => account.world.quorate(account.lab, args, { input });
    const status = () => statusOfProd(account);
    const deploy = async () => (await deployProd(account)).text;

    beforeAll(async () => {
      const bounded = `builder: {}, instanceConnect: true, permissionsBoundary: '${BOUNDARY}',`;
      const isVault = release.name === 'vault';
      // OpenBao reaches KMS by a plugin, which has to be in the image.
      const plugins = isVault ? [] : [await sealPlugin('awskms')].map(({ file, ...rest }) => ({ ...rest, path: file }));
      const image = `image: { plugins: ${JSON.stringify(plugins)} },\n      ${WAITS}`;
      account = await prodAccount({ 'nodes: 5,': image, 'builder: {},': bounded }, release);
      const Action = ['kms:*', 's3:*', 'sts:AssumeRole', 'cloudwatch:PutMetricData'];
      const Statement = [{ Sid: 'Most', Effect: 'Allow', Action, Resource: '*' }];
      expect(await account.world.addPolicy('acme-boundary', { Version: '2012-10-17', Statement })).toBe(BOUNDARY);
      const old = await RunningEngine.start(await Authority.create('by hand'), HOST, 'vault-1', { engine: release });
      const { keys, root } = await byHand(old, release);
      // The directory of its other device is not on the new machines.
      if (isVault) await root.audit.enable('everywhere', { type: 'file', options: { file_path: 'stdout' } });
      shares = keys.shares;
      clusterId = (await old.client.sealStatus()).cluster_id;
      file = path.join(account.lab.dir, 'vault.snap');
      writeFileSync(file, await snapshotOf(root));
      await old.stop();
    });
    afterAll(() => closeAccount(account));

    test('is opened with its shares by machines that wait, and sealed by the key of the stack', async () => {
      const text = await deploy();
      expect(text).toContain('image: create an image from it');
      // The builder has got the engine by way of the bucket, in which nothing of it is left.
      expect(text).not.toContain('large files go');
      expect(await account.world.buckets.leftByBakes()).toEqual([]);
      const adopted = await quorate(
        ['adopt', account.lab.environment, '--snapshot', file],
        shares.slice(1, 4).join('\n'),
      );
      expect(adopted.exitCode, adopted.text).toBe(0);
      expect(await status()).toMatchObject({ voters: 3, cluster_id: clusterId, seal: { type: 'awskms' } });
    });

    test('is a normal cluster for the next deploy', async () => {
      changeStack(account.lab, WAITS, 'nodes: 3,');
      expect(await deploy()).not.toMatch(/must be replaced/);
      expect(await status()).toMatchObject({ voters: 3, cluster_id: clusterId });
    });

    test('gives and takes its snapshots through their bucket', async () => {
      const { lab, world } = account;
      const taken = await quorate(['snapshot', 'take', lab.environment, '--reason', 'from afar']);
      expect(taken.exitCode, taken.text).toBe(0);
      const [id = ''] = /\d{8}T\d{6}Z-\d+/.exec(taken.stdout) ?? [];
      const stored = await world.buckets.keysIn(lab.environment, 'snapshots');
      expect(stored).toContainEqual(expect.stringContaining(`manual/${id}.snap`));
      const restored = await quorate(['restore', lab.environment, '--snapshot', id]);
      expect(restored.exitCode, restored.text).toBe(0);
      // It would say so if a snapshot had gone through the endpoint.
      expect(taken.text + restored.text).not.toContain('Instance Connect');
      const used = (await world.judgedOf('deployer')).filter(({ by }) => by.includes('Snapshots'));
      // The snapshot that was adopted came from this computer.
      expect(new Set(used.map(({ action }) => action))).toEqual(new Set(['s3:PutObject', 's3:GetObjectVersion']));
      expect(await world.refusedTo('deployer')).toEqual([]);
      expect(await status()).toMatchObject({ voters: 3, cluster_id: clusterId });
    });

    test('gets another machine by `quorate heal` after EC2 has lost one', async () => {
      const { lab, world } = account;
      const before = await status();
      const lost = before.nodes.find(({ id }) => id !== before.leader)?.id ?? '';
      const instances = await world.instancesOf(lab.environment);
      await world.lose(instances.map(({ instance }) => instance).filter((one) => one.endsWith(lost.slice(2))));
      const healed = await quorate(['heal', lab.environment, '--patience', '0']);
      expect(healed, healed.text).toMatchObject({ exitCode: 0, text: expect.stringContaining('healthy again') });
      const after = await status();
      expect(after).toMatchObject({ voters: 3, failure_tolerance: 1, cluster_id: clusterId });
      expect(after.nodes.map(({ id }) => id)).not.toContain(lost);
    });
  },
);
