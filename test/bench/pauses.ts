import { setTimeout as delay } from 'node:timers/promises';
import { entryOf } from '../support/labs/counting-client.js';
import { lastReport } from '../support/labs/last-report.js';
import { nodeOn, RentedServers } from '../support/platforms/hosts/rented.js';
import { RoamingClient } from '../support/platforms/hosts/roaming-client.js';
import type { Server } from '../support/platforms/hosts/servers.js';
import { until } from '../support/until.js';
import type { Figure } from './measure.js';

/** A node that has stepped down sleeps for ten seconds. */
const REST_MS = 13_000;
const BARE = 'a bare step-down';

/** What each way to move leadership on three servers costs an independent client. Every run has a new cluster. */
export async function benchPauses(runs: number, from: string, to: string): Promise<Figure[]> {
  const all: Record<string, number>[] = [];
  while (all.length < runs) all.push(await pauses(from, to));
  const samples = (name: string) => all.map((run) => (run[name] ?? Number.NaN) / 1000);
  const against = { name: BARE, samples: samples(BARE) };
  return Object.keys(all[0] ?? {}).map((name) => ({
    name: `${to}: ${name}`,
    unit: 's',
    target: null,
    samples: samples(name),
    against,
  }));
}

async function pauses(from: string, to: string): Promise<Record<string, number>> {
  const { rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']);
  const { lab, rig, access } = rented;
  const deploy = (engine: string) => {
    rented.declare(servers, engine, { performanceMultiplier: 1 });
    return lab.deploy();
  };
  const healthy = () =>
    until(
      'it is healthy',
      async () => (await delay(3_000).then(() => lab.status())).healthy || { not: false },
      120_000,
    );
  /** @param work gets the servers, the leader's last. @param known how many of them the client knows */
  const pause = async (work: (order: [Server, Server, Server]) => Promise<unknown>, known = 3) => {
    const [status] = await Promise.all([lab.status(), delay(REST_MS)]);
    const leads = (server: Server) => Number(nodeOn(status, server).id === status.leader);
    const order = servers.toSorted((a, b) => leads(a) - leads(b)) as [Server, Server, Server];
    const [{ ca }, admin] = await Promise.all([entryOf(access, order[0].address), access.admin(order[0].address)]);
    const client = new RoamingClient(
      order.slice(0, known).map(({ address }) => address),
      { ca },
      admin.tokenInUse ?? '',
      50,
    );
    await delay(1_000)
      .then(() => work(order))
      .then(healthy)
      .finally(() => client.stop());
    if (client.moves.length === 0) throw new Error(`no move was seen: ${client.failures[0]?.reason}`);
    return client.gapMs;
  };
  try {
    await deploy(from);
    return {
      [BARE]: await pause(async ([{ address }]) => (await access.admin(address)).stepDown()),
      'a rolling restart by a script': await pause(async (order) => {
        for (const { name } of order) await rig.run(name, "systemctl restart 'quorate-*-engine.service'").then(healthy);
      }),
      "`sudo reboot` on the leader's server": await pause(([, , { name }]) => rig.run(name, 'systemctl reboot')),
      'an upgrade, at one address': await pause(() => deploy(to), 1),
      'the same, as reported': lastReport(lab).report.canary?.gap?.ms ?? Number.NaN,
    };
  } finally {
    await rented.stop();
  }
}
