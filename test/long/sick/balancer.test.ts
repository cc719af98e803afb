// The guide's HAProxy in front of three servers with the default settings.
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { HAS_GO } from '../../support/agent/go.js';
import { Authority } from '../../support/engine/authority.js';
import { startHaproxy } from '../../support/entry/neighbours.js';
import { ENGINE } from '../../support/labs/engine.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import type { Target } from '../../support/platforms/hosts/strict-clients.js';
import { activeOf, codeOf, startWard } from '../../support/sick/ward.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { StockClients } from '../../support/stock-clients/stock-clients.js';

const RELEASE = `${ENGINE.name}@${ENGINE.version}`;
/** On a connection that is not ended, the Go client waits for a minute. */
const STUCK_MS = 20_000;

describe.runIf(HAS_GO && HAS_RIG)('stock clients of HAProxy', { timeout: 600_000 }, () => {
  let ward: Awaited<ReturnType<typeof startWard>>;
  let stock: StockClients;
  let target: Target;

  beforeAll(async () => {
    [ward, stock] = await Promise.all([startWard(RELEASE, { behindBalancer: true }), StockClients.install()]);
    target = { ...ward.target, addresses: [`https://${ward.rented.rig.operator}:8200`] };
  }, 900_000);
  afterAll(async () => {
    stock?.remove();
    await ward?.rented.stop();
  });

  beforeEach(async () => {
    const { rented, servers } = ward;
    const pair = await (await Authority.create('Company CA')).issue('balancer', [rented.rig.operator]);
    await rented.healthy(servers, RELEASE);
    await startHaproxy(rented.rig, { servers: servers.map(({ address }) => address), pair, ca: target.ca });
    await expect.poll(() => codeOf(`${target.addresses[0]}/v1/sys/leader`, target.ca), { timeout: 30_000 }).toBe(200);
  }, 240_000);

  /** Three clients get one connection each, so that one of them is the leader's. */
  async function loseLeader(name: string, lose: (leader: Server) => Promise<unknown>): Promise<Server> {
    const leader = (await activeOf(ward.servers, target.ca)) as Server;
    const { lost, longestGapMs } = await stock.during(target, () => lose(leader));
    process.stdout.write(`${name}: every client wrote again within ${Math.round(longestGapMs)} ms\n`);
    expect(lost).toEqual([]);
    expect(longestGapMs).toBeLessThan(STUCK_MS);
    return leader;
  }

  test('write again after a crash of the leader', async () => {
    await loseLeader('crash', ({ name }) =>
      ward.rented.rig.run(name, "systemctl kill -s KILL 'quorate-*-engine.service'"),
    );
  });

  test("write again after a power cut of the leader's server", async () => {
    const { rig } = ward.rented;
    // A container's kernel would still reset its connections.
    const { name } = await loseLeader('power cut', ({ name }) =>
      rig.run(name, 'ip link set eth0 down').then(() => rig.cutPower(name)),
    );
    await rig.powerOn(name);
    await rig.booted(name);
    await ward.rented.healthy(ward.servers, RELEASE);
  });
});
