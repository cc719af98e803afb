import { httpText } from '../../../src/lib/index.js';
import { entryOf } from '../labs/counting-client.js';
import { RentedServers } from '../platforms/hosts/rented.js';
import type { Server } from '../platforms/hosts/servers.js';
import type { Target } from '../platforms/hosts/strict-clients.js';
import { attachDisk, NODES_DISK } from './faults.js';

export const MOUNT = 'numbered';

export const urlOf = ({ address }: Server) => `https://${address}:8200`;

/** Three servers with a disk of their own for the nodes, and a cluster with the default settings and the peer seal. */
export async function startWard(engine: string, { behindBalancer = false } = {}) {
  const { rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']);
  try {
    await Promise.all(servers.map(({ name }) => attachDisk(rented.rig, name, NODES_DISK)));
    const entry = behindBalancer ? rented.rig.operator : undefined;
    await rented.deploy(servers, engine, rented.lab, { performanceMultiplier: 1, peers: {}, entry });
    const first = servers[0]?.address ?? '';
    const [{ ca }, admin] = await Promise.all([entryOf(rented.access, first), rented.access.admin(first)]);
    await admin.mounts.enable(MOUNT, { type: 'kv' });
    const created = await admin.write('auth/token/create-orphan', { ttl: '24h' });
    const target: Target = { addresses: servers.map(urlOf), ca, token: String(created.auth?.['client_token']) };
    return { rented, servers, target };
  } catch (error) {
    await rented.stop();
    throw error;
  }
}

/** The status code of a request; 0 if there is no answer. */
export async function codeOf(url: string, ca: string): Promise<number> {
  const answer = await httpText({ url, ca, agent: false, signal: AbortSignal.timeout(2_000) }).catch(() => null);
  return answer?.status ?? 0;
}

/** The one of these servers whose engine is active. */
export async function activeOf(servers: readonly Server[], ca: string): Promise<Server | undefined> {
  const codes = await Promise.all(servers.map((server) => codeOf(`${urlOf(server)}/v1/sys/health`, ca)));
  return servers[codes.indexOf(200)];
}
