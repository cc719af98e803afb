import path from 'node:path';
import { type EngineClient, EngineUnreachable } from '../../../src/engine/index.js';
import { clusterAccess } from '../../../src/environment/cluster-access.js';
import { type Environment, openEnvironment } from '../../../src/environment/index.js';
import type { StatusReport } from '../../../src/schema/index.js';
import { until } from '../until.js';
import type { Lab } from './lab.js';

/** Name of the cluster in every lab stack. */
export const CLUSTER = 'vault';
/** Mount for the secrets of tests. */
export const MOUNT = 'tests';

/** Clients of a lab's engines. They use the identities in its working store, like the commands of the product. */
export class LabAccess {
  readonly environment: Environment;
  readonly cluster: ReturnType<typeof clusterAccess>;

  constructor(
    readonly lab: Lab,
    name: string = lab.environment,
  ) {
    this.environment = openEnvironment(lab.dir, name);
    this.cluster = clusterAccess(this.environment, { name: CLUSTER });
  }

  /** A client of the engine at this address, logged in as an administrator. */
  admin(address: string): Promise<EngineClient> {
    return this.cluster.logins.as('admin', address);
  }

  /** A client with one of our certificates and without a token. */
  plain(address: string): Promise<EngineClient> {
    return this.cluster.logins.connect('observer', address);
  }

  /** Loopback address of the balancer. */
  async balancer(): Promise<string> {
    const { load_balancer } = await this.lab.status(this.environment.name);
    if (load_balancer) return load_balancer.address;
    throw new Error(`${this.environment.name} has no balancer that answers`);
  }

  /** Health code of the engine at this address; null while nothing answers. */
  async health(address: string, deadlineMs = 1_000): Promise<number | null> {
    const heard = await this.heard(address, deadlineMs);
    return typeof heard === 'number' ? heard : null;
  }

  /** The health code, or why there is none. */
  async heard(address: string, deadlineMs: number): Promise<number | EngineUnreachable['kind']> {
    try {
      return (await (await this.plain(address)).health({ deadlineMs })).code;
    } catch (error) {
      if (error instanceof EngineUnreachable) return error.kind;
      throw error;
    }
  }

  /** Creates the mount for tests unless it exists. Outside of labs give `as`: only labs have an admin certificate. */
  async prepareMount(address: string, as?: EngineClient): Promise<void> {
    const admin = as ?? (await this.admin(address));
    if ((await admin.mounts.list())[`${MOUNT}/`]) return;
    await admin.mounts.enable(MOUNT, { type: 'kv', options: { version: '2' } });
    await until('the mount takes writes', () =>
      admin
        .kv2(MOUNT)
        .put('ready', { yes: true })
        .catch((error: unknown) => ({ not: error })),
    );
  }

  /** Directory of a machine. */
  machine(id: string): string {
    return path.join(this.lab.store, 'machines', id);
  }

  close(): Promise<void> {
    return this.cluster.logins.close();
  }
}

/** The node of this slot in a report. */
export function nodeOf(report: StatusReport, slot: string): StatusReport['nodes'][number] {
  const found = report.nodes.find((node) => node.slot === slot);
  if (found) return found;
  throw new Error(`no node has slot ${slot}: ${JSON.stringify(report.nodes)}`);
}

/** The active node and one that is not. */
export function leaderAndFollower(report: StatusReport): readonly [leader: string, follower: string] {
  const follower = report.nodes.find(({ state }) => state === 'standby');
  if (report.leader && follower) return [report.leader, follower.id];
  throw new Error(`no leader or no follower: ${JSON.stringify(report.nodes)}`);
}
