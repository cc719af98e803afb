import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OwnMachines } from '../../support/labs/own-machines.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const SILENT = { ASKS: 'no' };

describe.runIf(HAS_RIG)('troubles on the machines of another provider', { timeout: 900_000 }, () => {
  let own: OwnMachines;
  let nodes: string[] = [];
  /** Expects a whole cluster, and returns the nodes that have left it since the last call. */
  const left = async () => {
    const before = nodes;
    nodes = await own.whole();
    return before.filter((id) => !nodes.includes(id));
  };
  const follower = async () => (await own.lab.status()).nodes.find(({ state }) => state === 'standby')?.id ?? '';

  beforeAll(async () => {
    own = await OwnMachines.start({ kind: 'nspawn', variables: { ENGINE: 'vault@1.21.4' } });
  });
  afterAll(() => own.end());

  test('a server that cannot be created costs no other one, whose consoles have shown their keys', async () => {
    await own.deploy({ CONSOLE: 'yes', IMAGE: 'no-such-image' }, 1);
    const made = (await own.rig.list()).map(({ name }) => name).sort();
    expect(made).toHaveLength(2);
    await own.deploy(SILENT);
    await left();
    expect(nodes.slice(0, 2).map((id) => own.nameOf(id))).toEqual(made);
  });

  test('a silent node is kept until the operator says that it is lost', async () => {
    const node = await follower();
    await own.rig.cutPower(own.nameOf(node));
    const { text } = await own.lab.quorate(['diff', own.lab.environment], { variables: SILENT });
    expect(text).toContain(`${node} does not answer`);
    expect(text).not.toContain('rig_server');
    await own.quorate(['node remove', node, '--lost']);
    await own.deploy(SILENT);
    expect(await left()).toEqual([node]);
  });

  test('a server that its provider has deleted is replaced by one deploy', async () => {
    const node = await follower();
    await own.rig.destroy(own.nameOf(node));
    expect(await own.deploy(SILENT)).toContain(`the provider of ${own.nameOf(node)} says that it was deleted`);
    expect(await left()).toEqual([node]);
  });

  test('cdktf makes a deleted server again, which is refused and then replaced', async () => {
    const node = await follower();
    await own.rig.destroy(own.nameOf(node));
    await expect(own.lab.cdktfDeploy(SILENT)).rejects.toThrow('QRT-SERVER-TWIN');
    await own.quorate(['node remove', node, '--lost']);
    await own.lab.deploy();
    expect(await left()).toEqual([node]);
  });

  test('healing replaces a server that is off', async () => {
    const node = await follower();
    await own.rig.cutPower(own.nameOf(node));
    await own.quorate(['heal', '--patience', '0']);
    expect(await left()).toEqual([node]);
  });

  test('after a power cut of everything no server is replaced, and one command unseals', async () => {
    await own.whileCounting(async () => {
      for (const id of nodes) await own.rig.cutPower(own.nameOf(id));
      const { text } = await own.lab.quorate(['diff', own.lab.environment]);
      expect(text).toContain('as have most members');
      expect(text).not.toContain('rig_server');
      for (const id of nodes) await own.rig.powerOn(own.nameOf(id));
      await expect
        .poll(async () => (await own.lab.status()).problems.map(({ code }) => code), { timeout: 120_000 })
        .toContain('QRT-SEAL-KEY-NEEDED');
      await own.quorate(['unseal']);
    });
    expect(await left()).toEqual([]);
  });
});
