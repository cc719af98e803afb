import { setTimeout as delay } from 'node:timers/promises';
import type { EngineRelease } from '../../src/schema/index.js';
import { ExistingCluster } from '../support/platforms/hosts/existing-cluster.js';
import { makeServers, type Server } from '../support/platforms/hosts/servers.js';
import type { Target } from '../support/platforms/hosts/strict-clients.js';
import { attachDisk, type Patient, SERVER_FAULTS, type ServerFault, withNode } from '../support/sick/faults.js';
import { activeOf, MOUNT, startWard, urlOf } from '../support/sick/ward.js';
import { Writers } from '../support/sick/writers.js';
import { startRig } from '../support/stock/rig.js';
import { until } from '../support/until.js';
import type { Figure } from './measure.js';

/** An outage that has not ended by then counts with this length. */
const LIMIT_MS = 40_000;
/** Every fault is watched for this long. */
const LEAST_MS = 12_000;

interface Cluster {
  readonly servers: readonly Server[];
  readonly target: Target;
  patient(server: Server): Patient;
  /** Does what an operator has to after the fault is over. */
  repair(): Promise<void>;
}

/** The outage of each fault on the leader's server, with Quorate and with a bare engine that has the vendor's defaults. */
export async function benchSickServer(
  runs: number,
  engine: EngineRelease,
  side: 'quorate' | 'bare',
): Promise<Figure[]> {
  const { cluster, stop } = await (side === 'bare' ? bare(engine) : quorate(engine));
  const figures: Figure[] = [];
  try {
    for (const fault of SERVER_FAULTS.filter(({ possible = true }) => possible)) {
      const samples: number[] = [];
      for (let run = 0; run < runs; run += 1) samples.push(await outageOf(cluster, fault));
      process.stdout.write(`${side}, ${fault.name}: ${samples.map((one) => one.toFixed(1)).join(', ')} s\n`);
      figures.push({ name: `outage when ${fault.name} (${side})`, unit: 's', target: null, samples });
    }
  } finally {
    await stop();
  }
  return figures;
}

/** The longest time without an acknowledged write at one of the two healthy servers, in seconds. */
async function outageOf({ servers, target, patient, repair }: Cluster, fault: ServerFault): Promise<number> {
  const writers = new Writers(target, MOUNT);
  try {
    await writers.awaitWrites();
    const leader = (await activeOf(servers, target.ca)) as Server;
    const healthy = servers.filter((server) => server !== leader).map(urlOf);
    const began = performance.now();
    const undo = await fault.cause(patient(leader));
    await delay(LEAST_MS);
    await writers.awaitWrites(healthy, LIMIT_MS - LEAST_MS).catch(() => undefined);
    const outage = writers.outage(healthy, began);
    await undo();
    await repair();
    return outage / 1000;
  } finally {
    await writers.stop();
  }
}

async function quorate({ name, version }: EngineRelease) {
  const release = `${name}@${version}`;
  const { rented, servers, target } = await startWard(release);
  const repair = async () => {
    await until('it is healthy', async () => (await rented.lab.status()).healthy || { not: false }, 180_000);
    // A node that has just given way for a cause is no successor for the same one.
    for (const server of servers) await rented.rig.run(server.name, "systemctl restart 'quorate-*-agent.service'");
    await delay(5_000);
  };
  const cluster: Cluster = { servers, target, patient: (server) => withNode(rented.rig, server.name), repair };
  return { cluster, stop: () => rented.stop() };
}

async function bare(engine: EngineRelease) {
  const rig = await startRig({ kind: 'nspawn' });
  const servers = await makeServers(rig, ['one', 'two', 'three']);
  const disk = `/opt/${engine.name}`;
  for (const { name } of servers) {
    await attachDisk(rig, name, disk);
    await rig.run(name, `mkdir ${disk}/log && ln -s ${disk}/log /var/log/${engine.name}`);
    await rig.run(name, 'apt-get -qq update && apt-get -qq install nftables');
  }
  const existing = await ExistingCluster.install(rig, servers, { engine });
  const { unit, auditLog } = existing.layout;
  await existing.client(servers[0] as Server).mounts.enable(MOUNT, { type: 'kv' });
  const repair = async () => {
    for (const server of servers) {
      await rig.run(server.name, `systemctl reset-failed ${unit}; systemctl start ${unit}`);
      await existing.unseal(server);
    }
  };
  const cluster: Cluster = {
    servers,
    target: { addresses: servers.map(urlOf), ca: existing.ca.pem, token: existing.rootToken },
    patient: ({ name }) => ({ rig, name, disk, auditLog, unit, clusterPorts: [8201] }),
    repair,
  };
  return { cluster, stop: () => rig.stop() };
}
