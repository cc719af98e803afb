// Who may connect changes in place: on servers' own addresses, and in containers.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startTheirBalancer } from '../../support/labs/their-balancer.js';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;
const ENGINE = 'openbao@2.7.2';

describe.runIf(HAS_RIG).each(['services', 'containers'])('nodes as %s', { timeout }, (kind) => {
  let rented: RentedServers;
  let servers: Server[];
  let client: Server;
  let own: string[];
  let running: unknown;
  let balancer: Awaited<ReturnType<typeof startTheirBalancer>> | undefined;

  function deploy(networks: object) {
    const hosts = servers.map(({ name: _, ...host }) => (kind === 'containers' ? host : { address: host.address }));
    const members =
      kind === 'containers'
        ? { members: servers.flatMap(({ nodeAddresses }) => nodeAddresses.map((one) => `${one}/32`)) }
        : {};
    const settings = { hosts, networks: { clients: own, operators: own, ...members, ...networks } };
    rented.declare(servers, ENGINE, { ...settings, ...(balancer && { entry: balancer.address }) });
    return rented.lab.tryDeploy();
  }
  async function deployed(networks: object): Promise<string> {
    const { exitCode, text } = await deploy(networks);
    expect(exitCode, text).toBe(0);
    return text;
  }
  const engines = () => Promise.all(servers.map(({ name }) => rented.rig.run(name, 'pgrep -x bao')));
  async function reached(): Promise<string[]> {
    const addresses = (await rented.lab.status()).nodes.map(({ address }) => address?.split(':')[0]);
    const probe = (address?: string) =>
      `timeout 3 bash -c '</dev/tcp/${address}/8200' 2>/dev/null && echo yes || echo no`;
    return (await rented.rig.run(client.name, addresses.map(probe).join('\n'))).split('\n');
  }

  beforeAll(async () => {
    ({ rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three', 'client']));
    // An operator reaches containers only by a route.
    if (kind === 'containers') rented.lab.wrapper = [];
    client = servers.pop() ?? expect.unreachable();
    own = [rented.rig.operator, rented.jump.address].map((address) => `${address}/32`);
    if (kind === 'containers')
      balancer = await startTheirBalancer(async () => servers.flatMap((one) => one.nodeAddresses));
    await deployed({});
    running = await engines();
  }, timeout);
  afterAll(() => Promise.all([balancer?.stop(), rented?.stop()]), timeout);

  test('admit another client, whom the review names, and no engine restarts', async () => {
    expect(await reached()).toEqual(['no', 'no', 'no']);
    const text = await deployed({ clients: [...own, `${client.address}/32`] });
    expect(text).toContain(`platform.clients: ${client.address}/32 gains access`);
    expect([await reached(), await engines()]).toEqual([['yes', 'yes', 'yes'], running]);
  });

  test('shut that client out again', async () => {
    expect(await deployed({})).toContain(`platform.clients: ${client.address}/32 loses access`);
    expect([await reached(), await engines()]).toEqual([['no', 'no', 'no'], running]);
    expect(await deployed({})).toContain('nothing to do');
  });

  // A node on its server's address is reached through that server's SSH, whatever the networks are.
  if (kind === 'containers')
    test('refuse networks that would cut them off', async () => {
      expect((await deploy({ operators: ['192.0.2.0/24'] })).text).toMatch(/QRT-NETWORKS.*not in the new operators/s);
      await deployed({});
      expect(await rented.lab.status()).toMatchObject({ healthy: true });
    });

  test('keep the new networks after a power cut', async () => {
    await deployed({ clients: [...own, `${client.address}/32`] });
    await rented.rig.cutPower('one');
    await rented.rig.powerOn('one');
    await expect.poll(reached, { timeout: 180_000, interval: 3_000 }).toEqual(['yes', 'yes', 'yes']);
  });
});
