import { randomInt } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Authority } from '../../support/engine/authority.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { byHand, type InitReply } from '../../support/labs/by-hand.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';

const OLDER = { name: 'vault', version: '1.19.0' } as const;
const WANTED = 'vault@1.21.4';
const HOST = `127.98.${randomInt(256)}.${randomInt(1, 255)}`;

describe('a running Vault that is older than the stack wants', () => {
  /** Variables of a stack that has the version of the running server. */
  const same = { QUORATE_LAB_ENGINE: `${OLDER.name}@${OLDER.version}` };
  let lab: Lab;
  let access: LabAccess;
  let old: RunningEngine;
  let keys: InitReply;
  let clusterId: string | undefined;

  beforeAll(async () => {
    const variables = { QUORATE_LAB_SEAL: 'shamir', QUORATE_LAB_STANDBY_OF: 'outside', QUORATE_LAB_ENGINE: WANTED };
    lab = Lab.create({ label: 'older', variables });
    access = new LabAccess(lab);
    const authority = await Authority.create('by hand');
    writeFileSync(path.join(lab.dir, 'ca.pem'), authority.pem);
    old = await RunningEngine.start(authority, HOST, 'vault-1', { engine: OLDER });
    keys = (await byHand(old, OLDER)).keys;
    clusterId = (await old.client.sealStatus()).cluster_id;
    await lab.deploy();
  });
  afterAll(async () => {
    await old?.stop();
    await access?.close();
    await lab?.remove();
  });

  const adopt = async (...args: string[]) =>
    await lab.quorate(['adopt', lab.environment, ...args], {
      input: keys.shares.slice(0, 3).join('\n'),
      variables: { VAULT_TOKEN: keys.rootToken },
    });
  const join = () => adopt('--join', old.address, '--ca-file', 'ca.pem');

  test('is not joined by the newer version, and the refusal names the one to deploy', async () => {
    const { exitCode, text } = await join();
    expect(exitCode, text).toBe(1);
    expect(text).toMatch(/QRT-ADOPT: it runs vault 1\.19\.0, and the machines have vault 1\.21\.4/);
    expect(text).toContain("Deploy the machines with Engine.vault('1.19.0')");
    expect(await old.client.withToken(keys.rootToken).raft.configuration()).toHaveLength(1);
  });

  test('is joined and taken over by machines of its own version', async () => {
    await lab.deploy(same);
    for (const command of [join, () => adopt('--take-over')]) {
      const { exitCode, text } = await command();
      expect(exitCode, text).toBe(0);
    }
    const now = { healthy: true, voters: 3, cluster_id: clusterId, engine: { version: OLDER.version } };
    expect(await lab.status()).toMatchObject(now);
  });

  test('is upgraded by the next deploy', async () => {
    await lab.deploy({ QUORATE_LAB_STANDBY_OF: '' });
    const after = { healthy: true, voters: 3, cluster_id: clusterId, engine: { version: '1.21.4' } };
    expect(await lab.status()).toMatchObject(after);
    const admin = await access.admin(await access.balancer());
    expect((await admin.kv2('secret').get('app/db'))?.data).toEqual({ password: 'kept' });
  });
});
