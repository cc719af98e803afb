import { bundle } from '../custody/index.js';
import type { Environment } from './environment.js';

/** The identity that a machine gets a certificate for. */
export interface Enrollee {
  readonly machine_id: string;
  readonly address: string;
  readonly cluster_name: string;
  readonly balancer_address: string | null;
  /** Names of the stack's own for the cluster. @default none */
  readonly names?: readonly string[] | null;
  /** @default 'node' */
  readonly kind?: 'node' | 'seal';
}

/** Certifies the machine's own key for its exact identity, and sends it the CAs to trust. Can be repeated. */
export async function enrol(environment: Environment, enrollee: Enrollee): Promise<void> {
  const { signer } = environment;
  await signer.prepare();
  const agent = await environment.agent(enrollee.machine_id);
  const { csr } = await agent.certificateRequest();
  const { machine_id, address, cluster_name, balancer_address, names, kind } = enrollee;
  const identity = { machine_id, address, cluster_name, balancer_address, names: [...(names ?? [])], kind };
  const { certificate } = await signer.signServer(csr, identity);
  const authorities = await signer.authorities();
  await agent.enrol({ certificate, server_ca: bundle(authorities.server), client_ca: bundle(authorities.client) });
}
