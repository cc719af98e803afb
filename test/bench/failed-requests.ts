import { setTimeout as delay } from 'node:timers/promises';
import { STEP_DOWN_SLEEP } from '../../src/cluster/index.js';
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

/** The clients share the servers' cores. With large bodies and a pause of 100 ms, they used 70% of two. */
const PAUSE_MS = 250;

/** Patch upgrades and step-downs of three servers, and one rolling restart by a script, under clients that never retry. */
export async function benchFailedRequests(runs: number, from: string, to: string): Promise<Figure[]> {
  const { rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']);
  const measure = (name: string, work: () => Promise<unknown>) => underClients(name, rented, servers, work);
  const [upgrades, stepDowns]: [Timed[], Timed[]] = [[], []];
  const stepDown = async () => {
    const { exitCode, text } = await rented.quorate('node step-down');
    if (exitCode !== 0) throw new Error(text);
  };
  try {
    for (let run = 1; run <= runs; run += 1) {
      rented.declare(servers, from, { performanceMultiplier: 1, peers: {} });
      await rented.lab.deploy();
      rented.declare(servers, to, { performanceMultiplier: 1, peers: {} });
      upgrades.push(await measure(`upgrade ${run}`, () => rented.lab.deploy()));
      stepDowns.push(await measure(`step-down ${run}`, stepDown));
      if (run < runs) await rented.lab.quorate(['destroy', rented.lab.environment, '--auto-approve']);
    }
    await delay(STEP_DOWN_SLEEP);
    await measure('a rolling restart by a script', () => restartAll(rented, servers));
  } finally {
    await rented.stop();
  }
  process.stdout.write(`${runs} upgrades to ${to}: ${describeOutcome(totalOf(upgrades))}\n`);
  const slowest = (outcomes: readonly Outcome[]) => outcomes.map(({ slowestMs }) => slowestMs / 1000);
  return [
    { name: `slowest request of an upgrade to ${to}`, unit: 's', target: 1.6, samples: slowest(upgrades) },
    { name: 'slowest request of a step-down', unit: 's', target: 1.6, samples: slowest(stepDowns) },
    { name: 'duration of the upgrade', unit: 's', target: null, samples: upgrades.map(({ seconds }) => seconds) },
  ];
}

type Timed = Outcome & { readonly seconds: number };

async function underClients(
  name: string,
  { lab }: RentedServers,
  servers: readonly Server[],
  work: () => Promise<unknown>,
): Promise<Timed> {
  // Each cluster has other keys.
  const access = new LabAccess(lab);
  const first = servers[0]?.address ?? '';
  const [{ ca }, admin] = await Promise.all([entryOf(access, first), access.admin(first)]);
  const addresses = servers.map(({ address }) => `https://${address}:8200`);
  const target = { addresses, ca, token: admin.tokenInUse ?? '' };
  const began = performance.now();
  const outcome = await withStrictClients(target, work, PAUSE_MS, ['small']).finally(() => access.close());
  const seconds = (performance.now() - began) / 1000;
  process.stdout.write(`${name}, in ${seconds.toFixed(0)} s: ${describeOutcome(outcome)}\n`);
  return { ...outcome, seconds };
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
