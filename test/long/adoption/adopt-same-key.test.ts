import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Authority } from '../../support/engine/authority.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { byHand, type InitReply, snapshotOf } from '../../support/labs/by-hand.js';
import { EmulatedAws } from '../../support/labs/emulated-aws.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';

const HOST = `127.98.${randomInt(256)}.${randomInt(1, 255)}`;

describe.each(['from its snapshot', 'while it runs'])(
  'a server whose KMS key the stack names, too, comes %s',
  (way) => {
    let aws: EmulatedAws;
    /** Of another account, whose keys open nothing of the first one. */
    let elsewhere: EmulatedAws;
    let lab: Lab;
    let access: LabAccess;
    let old: RunningEngine;
    let keys: InitReply;
    let clusterId: string | undefined;

    beforeAll(async () => {
      [aws, elsewhere] = await Promise.all([EmulatedAws.start(), EmulatedAws.start()]);
      const [key, other] = await Promise.all([aws.sealKey(), elsewhere.sealKey()]);
      const authority = await Authority.create('by hand');
      const hcl = `
seal "awskms" {
  region                = "${key['region']}"
  kms_key_id            = "${key['keyId']}"
  endpoint              = "${key['endpoint']}"
  shared_creds_filename = "${key['credentialsFile']}"
}
`;
      old = await RunningEngine.start(authority, HOST, 'vault-1', { hcl });
      const made = await byHand(old, undefined, 'recovery');
      keys = made.keys;
      clusterId = (await old.client.sealStatus()).cluster_id;
      const seal = `Seal.awsKms(process.env['OTHER_KEY'] ? ${JSON.stringify(other)} : ${JSON.stringify(key)})`;
      const standbyOf = "process.env['TAKEN'] ? undefined : 'outside'";
      const main = (environment: string) => mainOf([{ environment, standbyOf }], { engine: engineOf('vault'), seal });
      lab = Lab.create({ label: 'key', main });
      access = new LabAccess(lab);
      writeFileSync(path.join(lab.dir, 'ca.pem'), authority.pem);
      writeFileSync(path.join(lab.dir, 'vault.snap'), await snapshotOf(made.root));
    });
    afterAll(async () => {
      await old?.stop();
      await access?.close();
      await lab?.remove();
      await aws?.stop();
      await elsewhere?.stop();
    });

    const adopt = async (...args: string[]) =>
      await lab.quorate(['adopt', lab.environment, ...args], {
        input: keys.shares.slice(1, 4).join('\n'),
        variables: { VAULT_TOKEN: keys.rootToken },
      });
    const succeeds = async (...args: string[]) => {
      const { exitCode, text } = await adopt(...args);
      expect(exitCode, text).toBe(0);
    };

    if (way === 'from its snapshot')
      test('but not as long as the stack names another key', async () => {
        await lab.deploy({ OTHER_KEY: '1' });
        const { exitCode, text } = await adopt('--snapshot', 'vault.snap');
        expect(exitCode, text).toBe(1);
        expect(text).toMatch(/QRT-ADOPT: the cluster of this snapshot is sealed with a different key/);
      });

    test('with its data, and is a normal cluster afterwards', async () => {
      await lab.deploy();
      if (way === 'from its snapshot') {
        const { text } = await adopt('--snapshot', 'vault.snap', '--plan');
        expect(text).toContain('unseal it with 3 of its 5 recovery shares');
        await succeeds('--snapshot', 'vault.snap');
      } else {
        await succeeds('--join', old.address, '--ca-file', 'ca.pem');
        await succeeds('--take-over');
      }
      const after = { healthy: true, voters: 3, cluster_id: clusterId, seal: { type: 'awskms' } };
      expect(await lab.status()).toMatchObject(after);
      const admin = await access.admin(await access.balancer());
      expect((await admin.kv2('secret').get('app/db'))?.data).toEqual({ password: 'kept' });
      expect((await lab.deploy({ TAKEN: '1' })).text).not.toMatch(/^(create|destroy|replace) quorate_machine/m);
      expect(await lab.status()).toMatchObject(after);
    });
  },
);
