import { setTimeout as delay } from 'node:timers/promises';
import { entryOf } from '../support/labs/counting-client.js';
import { LabAccess } from '../support/labs/lab-access.js';
import { nodeOn, RentedServers } from '../support/platforms/hosts/rented.js';
import type { Server } from '../support/platforms/hosts/servers.js';
import {
  describeOutcome,
  type Outcome,
  totalOf,
  withStrictClients,
} from '../support/platforms/hosts/strict-clients.js';
import { until } from '../support/until.js';
import type { Figure } from './measure.js';

const UPGRADES = 10;
/** Clients on the servers' two cores must leave most of them idle. */
const PAUSE_MS = 100;

/** Ten patch upgrades of three servers, and one rolling restart by a script, under clients that never retry. */
export async function benchFailedRequests(from: string, to: string): Promise<Figure[]> {
  const { rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']);
  const upgrades: Outcome[] = [];
  try {
    while (upgrades.length < UPGRADES) {
      rented.declare(servers, from, { performanceMultiplier: 1, peers: {} });
      await rented.lab.deploy();
      if (upgrades.length === 0)
        await underClients('a rolling restart by a script', rented, servers, () => restartAll(rented, servers));
      rented.declare(servers, to, { performanceMultiplier: 1, peers: {} });
      upgrades.push(await underClients(`upgrade ${upgrades.length + 1}`, rented, servers, () => rented.lab.deploy()));
      await rented.lab.quorate(['destroy', rented.lab.environment, '--auto-approve']);
    }
  } finally {
    await rented.stop();
  }
  process.stdout.write(`${UPGRADES} upgrades to ${to}: ${describeOutcome(totalOf(upgrades))}\n`);
  const samples = upgrades.map(({ slowestMs }) => slowestMs / 1000);
  return [{ name: `slowest request of an upgrade to ${to}`, unit: 's', target: 1.6, samples }];
}

async function underClients(
  name: string,
  { lab }: RentedServers,
  servers: readonly Server[],
  work: () => Promise<unknown>,
) {
  // Each cluster has other keys.
  const access = new LabAccess(lab);
  const first = servers[0]?.address ?? '';
  const [{ ca }, admin] = await Promise.all([entryOf(access, first), access.admin(first)]);
  const addresses = servers.map(({ address }) => `https://${address}:8200`);
  const target = { addresses, ca, token: admin.tokenInUse ?? '' };
  const outcome = await withStrictClients(target, work, PAUSE_MS).finally(() => access.close());
  process.stdout.write(`${name}: ${describeOutcome(outcome)}\n`);
  return outcome;
}

/** Restarts one engine after the other, the leader last, as configuration management does. */
async function restartAll({ lab, rig }: RentedServers, servers: readonly Server[]): Promise<void> {
  const status = await lab.status();
  const leads = (server: Server) => Number(nodeOn(status, server).id === status.leader);
  for (const { name } of servers.toSorted((a, b) => leads(a) - leads(b))) {
    await rig.run(name, "systemctl restart 'quorate-*-engine.service'");
    await delay(3_000);
    await until('it is healthy', async () => (await lab.status()).healthy || { not: false }, 120_000);
  }
}
