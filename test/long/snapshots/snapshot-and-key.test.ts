import { cpSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { availableShares } from '../../../src/cluster/index.js';
import { type Bootstrapped, bootstrapped } from '../../support/agent/bootstrapped.js';
import { asTransitServer } from '../../support/agent/transit-server.js';
import { testEngine } from '../../support/engine/test-engine.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';

const SECRET = { value: 'from the beginning' };
const WAITING = { STANDBY_OF: 'outside' };

describe.each(['static', 'transit'])('a snapshot of a %s seal, with its key', (type) => {
  let server: Bootstrapped | undefined;
  let origin: Lab;
  let other: Lab;
  let token: string;
  let file: string;
  let shares: readonly string[];

  const succeeds = async (lab: Lab, args: readonly string[], input = '') => {
    const { exitCode, stdout, text } = await lab.quorate(args, { input });
    expect(exitCode, text).toBe(0);
    return stdout;
  };
  const destroy = async (lab: Lab) =>
    expect(await lab.cdktf(['destroy', lab.environment, '--auto-approve'])).toMatchObject({ exitCode: 0 });
  const expectRestored = async (lab: Lab) => {
    expect(await lab.status()).toMatchObject({ healthy: true, seal: { type } });
    const access = new LabAccess(lab);
    const admin = await access.admin(await access.balancer());
    expect((await admin.kv2(MOUNT).get('kept'))?.data).toEqual(SECRET);
    await access.close();
  };

  beforeAll(async () => {
    let seal = 'Seal.static()';
    if (type === 'transit') {
      server = await bootstrapped(await testEngine('2.7.2', 'openbao'), { name: 'openbao', version: '2.7.2' });
      const transit = await asTransitServer(server);
      token = transit.token;
      seal = `Seal.transit(${JSON.stringify(transit.server)})`;
    }
    const props = { engine: engineOf('openbao'), seal, nodes: '1' };
    const main = (environment: string) => mainOf([{ environment, standbyOf: "process.env['STANDBY_OF']" }], props);
    origin = Lab.create({ label: 'key', main });
    other = Lab.create({ label: 'key', main });
    if (server) for (const lab of [origin, other]) await succeeds(lab, ['keys', 'credentials', lab.environment], token);
    await origin.deploy();
    const access = new LabAccess(origin);
    const balancer = await access.balancer();
    await access.prepareMount(balancer);
    await (await access.admin(balancer)).kv2(MOUNT).put('kept', SECRET);
    await succeeds(origin, ['snapshot', 'take', origin.environment]);
    file = await succeeds(origin, ['snapshot', 'pull', origin.environment, 'latest', '--to', 'safe']);
    await succeeds(origin, ['keys', 'rekey', origin.environment]);
    shares = await availableShares(access.cluster, null);
    await succeeds(origin, ['keys', 'verify', origin.environment]);
    expect(await availableShares(access.cluster, null)).not.toEqual(shares);
    await access.close();
    await destroy(origin);
  });
  afterAll(async () => {
    await origin?.remove();
    await other?.remove();
    await server?.stop();
  });

  test('is restored on a new computer', async () => {
    const adopt = ['adopt', other.environment, '--snapshot', file];
    if (type === 'static') {
      await other.deploy(WAITING);
      const { text } = await other.quorate(adopt, { input: shares.join('\n') });
      expect(text).toMatch(/QRT-ADOPT.*sealed with a different key[\s\S]*working\/keys\/seal/);
      await succeeds(other, ['down', other.environment]);
      mkdirSync(path.join(other.store, 'working/keys'), { recursive: true, mode: 0o700 });
      cpSync(path.join(origin.store, 'working/keys/seal'), path.join(other.store, 'working/keys/seal'));
    }
    await other.deploy(WAITING);
    await succeeds(other, adopt, shares.join('\n'));
    await expectRestored(other);
    await destroy(other);
  });

  test('is restored in the lab that was destroyed, which still has the shares from before its rekey', async () => {
    await origin.deploy(WAITING);
    await succeeds(origin, ['adopt', origin.environment, '--snapshot', file]);
    await expectRestored(origin);
    await succeeds(origin, ['keys', 'verify', origin.environment]);
  });
});
