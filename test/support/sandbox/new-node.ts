import { join } from 'node:path';
import { AgentClient, Tunnel, tunnelChannel } from '../../../src/channel/index.js';
import { HostShell, ServicesNode, tunnelScript } from '../../../src/drivers/index.js';
import { acquireEngine } from '../../../src/engine/index.js';
import { assetsDir, bakeProcessImage, readImageInputs } from '../../../src/image/index.js';
import { prepareServices } from '../../../src/platforms/hosts/install.js';
import { AGENT_SOCKET, identityDocument, servicesLayout } from '../../../src/schema/index.js';
import type { Server } from '../platforms/hosts/servers.js';
import type { Rig } from '../stock/rig.js';
import { until } from '../until.js';

export const RELEASE = { name: 'openbao', version: '2.7.2' } as const;
const [environment, id] = ['trial', 'a-0badcafe'];
export const LAYOUT = servicesLayout(`${environment}-${id}`);
export const UNIT = `quorate-${environment}-${id}`;

/** Installs and starts a node on a server's own address, as a deploy does before it enrolls the node. */
export async function newNodeOn(rig: Rig, server: Server) {
  const { digest: image, path: imagePath } = await bakeProcessImage({
    images: join(rig.dir, 'images'),
    assets: assetsDir(),
    inputs: readImageInputs(assetsDir(), 'stock', { ...RELEASE, sha256: null }),
    acquire: () => acquireEngine(RELEASE, { policy: 'lab' }),
  });
  const { address, hostKey: host_key, identityFile: identity_file } = server;
  const host = { address, user: 'admin', port: null, host_key, identity_file };
  const location = { slot: 'a', zone: 'rack', image, address: `${address}:8210` };
  const networks = [`${rig.operator}/32`];
  const identity = identityDocument.parse({
    ...{ ...location, environment, machine_id: id, role: 'member', services: { port: 8200, named: false } },
    access: { operator_key: host_key, operators: networks, balancers: networks, members: [] },
  });
  const request = {
    ...({ ...location, host, imagePath, waits: false, gateway: null, architecture: 'amd64', seed: {} } as const),
    signal: new AbortController().signal,
    progress: () => undefined,
  };
  const onServer = <T>(work: (shell: HostShell, node: ServicesNode) => Promise<T>) =>
    HostShell.on(host, { project: rig.dir }, (shell) => work(shell, new ServicesNode(shell, { environment, id })));
  await onServer(async (shell, node) => {
    await (await prepareServices(shell, identity, request)).complete();
    await node.admit([address]);
    await node.start();
  });
  /** A client of the agent, through a new SSH session. */
  const connect = async () => {
    const tunnel = await onServer((shell) => Tunnel.over(shell.spawn(tunnelScript(environment, [id]))));
    const agent = new AgentClient(
      tunnelChannel(async () => tunnel, `${LAYOUT.run}${AGENT_SOCKET}`),
      5,
    );
    await until('the agent answers', () => agent.status().catch((error: unknown) => ({ not: error })), 120_000);
    return { tunnel, agent };
  };
  return { connect };
}
