import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readPeerSeal } from '../../../src/cluster/index.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';

const SEAL = `({
  shamir: Seal.shamir(),
  peers: Seal.peers(),
  back: Seal.shamir().after(Seal.peers()),
  static: Seal.static(),
})[process.env['SEAL'] ?? 'peers']`;

const main = (name: string) =>
  mainOf([{ environment: name }, { environment: `${name}-b`, standbyOf: `'${name}'` }], {
    engine: `process.env['BAO'] ? ${engineOf('openbao')} : ${engineOf('vault')}`,
    seal: SEAL,
  });

/** A lab with a secret from its beginning. */
function labWith(first: Readonly<Record<string, string>>) {
  const lab = Lab.create({ label: 'moves', main });
  const [here, there] = [new LabAccess(lab), new LabAccess(lab, `${lab.environment}-b`)];
  const secrets = async (access: LabAccess) => (await access.admin(await access.balancer())).kv2(MOUNT);
  const succeeds = async (...args: string[]) => {
    const { exitCode, text } = await lab.quorate(args);
    expect(exitCode, text).toBe(0);
  };
  const serves = async (access: LabAccess, seal: string) => {
    access.cluster.logins.forget();
    expect(await lab.status(access.environment.name)).toMatchObject({ problems: [], voters: 3, seal: { type: seal } });
    expect((await (await secrets(access)).get('kept'))?.data).toEqual({ value: 'from the beginning' });
  };
  const found = async () => {
    await lab.deploy(first);
    await here.prepareMount(await here.balancer());
    await (await secrets(here)).put('kept', { value: 'from the beginning' });
  };
  const remove = async () => {
    await Promise.all([here.close(), there.close()]);
    await lab.quorate(['down', there.environment.name, '--force']);
    await lab.remove();
  };
  return { lab, here, there, succeeds, serves, found, remove };
}

describe('a Vault that gets a peer seal', () => {
  let made: ReturnType<typeof labWith>;
  beforeAll(async () => {
    made = labWith({ SEAL: 'shamir' });
    await made.found();
  });
  afterAll(() => made.remove());

  test('comes from Shamir', async () => {
    await made.lab.deploy();
    await made.serves(made.here, 'peers');
  });

  test('keeps it when it moves to OpenBao', async () => {
    await made.lab.deploy({ BAO: '1' });
    await made.serves(made.here, 'peers');
    expect(await readPeerSeal(made.here.environment.store)).toMatchObject({ stanza: 'transit', generation: 2 });
  });

  test('is refused another auto-seal, and goes back to Shamir', async () => {
    await expect(made.lab.deploy({ BAO: '1', SEAL: 'static' })).rejects.toThrow('QRT-SEAL-ROUTE');
    await made.lab.deploy({ BAO: '1', SEAL: 'back' });
    await made.serves(made.here, 'shamir');
  });
});

describe('an OpenBao with a peer seal that loses every machine', () => {
  const variables = { BAO: '1' };
  let made: ReturnType<typeof labWith>;
  let snapshot = '';
  const deploy = (name: string) => made.lab.quorate(['deploy', name, '--auto-approve'], { variables });
  beforeAll(async () => {
    made = labWith(variables);
    await made.found();
    await made.succeeds('snapshot', 'take', made.lab.environment);
    snapshot = (await made.here.environment.snapshots.list())[0]?.id ?? '';
  });
  afterAll(() => made.remove());

  test.each([2, 3, 4])('is restored into new ones from its first snapshot, and gets key %i', async (generation) => {
    const { lab, here, succeeds, serves } = made;
    for (const { id } of (await lab.status()).nodes) {
      await here.environment.driver.cutPower(id);
      await here.environment.driver.destroy(id);
    }
    expect((await deploy(lab.environment)).text).toContain('QRT-KEYS-WITHOUT-CLUSTER');
    await succeeds('restore', lab.environment, '--snapshot', snapshot);
    await lab.deploy(variables);
    await serves(here, 'peers');
    expect(await readPeerSeal(here.environment.store)).toMatchObject({ generation, exposed: false });
  });

  test('is taken over by a standby, which gets its key', async () => {
    const { lab, here, there, succeeds, serves } = made;
    const standby = await deploy(there.environment.name);
    expect(standby.exitCode, standby.text).toBe(0);
    await succeeds('failover', lab.environment, '--to', there.environment.name, '--stop', '--yes');
    await serves(there, 'peers');
    const { fingerprint } = await readPeerSeal(here.environment.store);
    expect(await readPeerSeal(there.environment.store)).toMatchObject({ fingerprint, generation: 5, exposed: false });
  });
});
