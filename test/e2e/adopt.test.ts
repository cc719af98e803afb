import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Authority } from '../support/engine/authority.js';
import { RunningEngine } from '../support/engine/running-engine.js';
import { EVERYTHING } from '../support/everything.js';
import { byHand, type InitReply, snapshotOf } from '../support/labs/by-hand.js';
import { Lab } from '../support/labs/lab.js';
import { LabAccess } from '../support/labs/lab-access.js';

const HOST = `127.98.${randomInt(256)}.${randomInt(1, 255)}`;
describe.each(EVERYTHING ? ['transit', 'shamir'] : ['transit'])(
  'a single server that Quorate did not make, adopted into a stack sealed by %s',
  (seal) => {
    let lab: Lab;
    let access: LabAccess;
    let authority: Authority;
    let old: RunningEngine;
    let keys: InitReply;
    let file: string;
    let clusterId: string | undefined;

    beforeAll(async () => {
      lab = Lab.create({
        label: 'adopt',
        variables: { QUORATE_LAB_ENGINE: 'vault@1.21.4', QUORATE_LAB_SEAL: seal, QUORATE_LAB_STANDBY_OF: 'outside' },
      });
      access = new LabAccess(lab);
      authority = await Authority.create('by hand');
      old = await RunningEngine.start(authority, HOST, 'vault-1');
      const made = await byHand(old);
      keys = made.keys;
      clusterId = (await old.client.sealStatus()).cluster_id;
      file = path.join(lab.dir, 'old vault.snap');
      writeFileSync(file, await snapshotOf(made.root));
      await lab.deploy();
    });
    afterAll(async () => {
      await old.stop();
      await access.close();
      await lab.remove();
    });

    const adopt = (input: string, ...args: string[]) =>
      lab.quorate(['adopt', lab.environment, '--snapshot', file, ...args], { input });

    test('can be inspected first, with only a token', async () => {
      const ca = path.join(lab.dir, 'ca.pem');
      writeFileSync(ca, authority.pem);
      const args = ['adopt', '--plan', '--from', `https://${HOST}:8200`, '--ca-file', ca];
      const seen = await lab.quorate(args, { variables: { VAULT_TOKEN: keys.rootToken } });
      expect(seen.exitCode, seen.text).toBe(0);
      expect(seen.text).toContain('sealed by shamir (3 of 5 keys), storage raft, 1 node');
      expect(seen.text).toContain('approle/ (approle)');
      expect(seen.text).toContain(`the directory ${path.dirname(old.auditFile)}, into which audit device own/ writes`);
      expect(seen.text).not.toContain(keys.rootToken);
    });

    test('--plan lists the steps and asks for no key', async () => {
      const { exitCode, text } = await adopt('', '--plan');
      expect(exitCode, text).toBe(0);
      expect(text).toMatch(/unseal it with 3 of its 5 shares/);
    });

    test('becomes three voters with the same data, logins and cluster id', async () => {
      const { exitCode, text } = await adopt(keys.shares.slice(1, 4).join('\n'));
      expect(exitCode, text).toBe(0);
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id: clusterId });
      const admin = await access.admin(await access.balancer());
      expect((await admin.kv2('secret').get('app/db'))?.data).toEqual({ password: 'kept' });
      expect(await admin.read('auth/approle/role/app')).toMatchObject({ token_policies: ['default'] });
    });

    test('is not changed itself', async () => {
      expect((await old.client.health()).code).toBe(200);
      const kept = await old.client.withToken(keys.rootToken).kv2('secret').get('app/db');
      expect(kept?.data).toEqual({ password: 'kept' });
    });

    test('is a normal cluster afterwards: a deploy replaces nothing, and its shares can be replaced', async () => {
      expect((await lab.deploy({ QUORATE_LAB_STANDBY_OF: '' })).text).not.toMatch(
        /^(create|destroy|replace) quorate_machine/m,
      );
      const rekeyed = await lab.quorate(['keys', 'rekey', lab.environment]);
      expect(rekeyed.exitCode, rekeyed.text).toBe(0);
      expect((await lab.quorate(['keys', 'verify', lab.environment])).exitCode).toBe(0);
      expect(await lab.status()).toMatchObject({ healthy: true });
    });
  },
);
