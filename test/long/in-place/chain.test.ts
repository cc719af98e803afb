import { afterAll, beforeAll, describe, test } from 'vitest';
import { Takeover } from '../../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { killedTakeover, killedWayBack, oldProcess, peerSeal, plan, upgrade, withHolders } from './chain/steps.js';

const LOOPBACK = 'listener "tcp" {\n  address = "127.0.0.1:8100"\n  tls_disable = true\n}';

describe.runIf(HAS_RIG)("a Vault with the vendor's unit and layout, under clients", { timeout: 1_800_000 }, () => {
  let site: Takeover;
  beforeAll(async () => {
    site = await Takeover.start({ engine: { name: 'vault', version: '1.21.3' }, configuration: LOOPBACK });
  });
  afterAll(() => site?.stop());

  test('is not changed by init and the plan', () => plan(site));
  test('is taken over by a command that is killed at every step', () => killedTakeover(site));
  test('is reported and stopped again when it comes back', () => oldProcess(site));
  test('gets the cluster back from a command that is killed at every step', () => killedWayBack(site));
  test('is taken over again with shares from three terminals', () => withHolders(site));
  test('moves to the peer seal, which ends the way back', () => peerSeal(site));
  test('gets a patch', () => upgrade(site, 'vault', '1.21.4'));
  test('becomes OpenBao', () => upgrade(site, 'openbao', '2.7.2'));
});
