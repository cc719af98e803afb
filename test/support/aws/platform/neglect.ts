import { AgentClient, unixChannel } from '../../../../src/channel/index.js';
import { bundle, type EnrolledIdentity, FileSigner } from '../../../../src/custody/index.js';
import type { Environment } from '../../../../src/environment/index.js';
import { AGENT_SOCKET, MACHINE_RUN } from '../../../../src/schema/index.js';
import { firstProcessOf } from '../../drivers/nspawn/inside.js';

const DAY_MS = 24 * 3_600_000;
const LIFE_MS = 90 * DAY_MS;

/** A client for the agent of a machine on this host. */
export async function agentOf(machine: string): Promise<AgentClient> {
  const root = `/proc/${await firstProcessOf(machine)}/root`;
  return new AgentClient(unixChannel(`${root}${MACHINE_RUN}${AGENT_SOCKET}`));
}

/** Gives a node a certificate that nobody has renewed in time and that expires in this many days. */
export async function giveOldCertificate(
  { name, working }: Pick<Environment, 'name' | 'working'>,
  agent: AgentClient,
  identity: Omit<EnrolledIdentity, 'cluster_name'>,
  days: number,
): Promise<void> {
  const earlier = new FileSigner(working, name, () => Date.now() - LIFE_MS + days * DAY_MS);
  const { csr } = await agent.certificateRequest();
  const { certificate } = await earlier.signServer(csr, { ...identity, cluster_name: 'vault' });
  const { server, client } = await earlier.authorities();
  await agent.enrol({ certificate, server_ca: bundle(server), client_ca: bundle(client) });
}
