import type { Machine } from '../platforms/index.js';
import { type EngineRelease, hostPortOf, type RuntimeConfiguration } from '../schema/index.js';
import { enrol } from './enroll.js';
import type { Environment } from './environment.js';

/** How members reach the transit seal. */
export interface SealServer {
  readonly id: string;
  /** URL. */
  readonly address: string;
  readonly key_name: string;
  readonly mount_path: string;
}

const MOUNT = 'transit';

/** Enrols and sets up the machine as the environment's transit server. Can be repeated. */
export async function prepareSealServer(
  environment: Environment,
  machine: Machine,
  engine: EngineRelease,
): Promise<SealServer> {
  await enrolAsSeal(environment, machine);
  const agent = await environment.agent(machine.id);
  await agent.configure({ configuration: configurationOf(sealClusterName(environment.name), engine) });
  const keyName = keyNameOf(environment.name);
  await agent.prepareTransit(keyName);
  return {
    id: machine.id,
    address: `https://${hostPortOf(machine.address, 'api')}`,
    key_name: keyName,
    mount_path: MOUNT,
  };
}

/** Gives the seal server, if one runs, a new certificate and the CAs to trust. Can be repeated. */
export async function enrolSealServer(environment: Environment): Promise<void> {
  const server = await findSealServer(environment);
  if (!server || (await (await environment.platformClient()).state(server.id)) !== 'running') return;
  await enrolAsSeal(environment, server);
}

async function enrolAsSeal(environment: Environment, { id, address }: Machine): Promise<void> {
  const cluster_name = sealClusterName(environment.name);
  await enrol(environment, { machine_id: id, address, cluster_name, balancer_address: null, kind: 'seal' });
}

/** Cluster name in the seal server's certificate. */
function sealClusterName(environment: string): string {
  return `${environment}-seal`;
}

/** The environment's transit server, if it has one. */
export async function findSealServer(environment: Environment): Promise<Machine | undefined> {
  return (await (await environment.platformClient()).machines()).find(({ role }) => role === 'seal');
}

/** A token from the seal server's agent for one member's agent; undefined without a seal server. */
export async function sealTokenFor(environment: Environment, machineId: string): Promise<string | undefined> {
  const server = await findSealServer(environment);
  return server && (await (await environment.agent(server.id)).transitToken(machineId));
}

function keyNameOf(environment: string): string {
  return `quorate-${environment}`;
}

function configurationOf(cluster: string, engine: EngineRelease): RuntimeConfiguration {
  return {
    cluster_name: cluster,
    engine,
    peers: [],
    balancer_address: null,
    performance_multiplier: 1,
    autopilot_interval_ms: 1_000,
    ui: false,
    snapshots: null,
    audit: null,
    seal: { type: 'shamir' },
  };
}
