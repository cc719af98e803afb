import { randomInt } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { type EngineClient, EngineError, EngineUnreachable, engineCapabilities } from '../../../src/engine/index.js';
import type { EngineRelease } from '../../../src/schema/index.js';
import { Authority } from '../engine/authority.js';
import { RunningEngine } from '../engine/running-engine.js';
import { until } from '../until.js';
import { CountingClient } from './counting-client.js';

const MOUNT = 'secret';

/** An audit device in the configuration of OpenBao, which takes none by its API. */
const audit = (path: string, file: string) => `
audit "file" "${path}" {
  options {
    file_path = "${file}"
  }
}
`;

/** Three servers that were set up by hand, with the settings that nobody tuned: 2 of 3 shares unseal them. */
export class ForeignCluster {
  private constructor(
    readonly authority: Authority,
    readonly servers: readonly [RunningEngine, ...RunningEngine[]],
    readonly token: string,
    readonly shares: readonly string[],
  ) {}

  /** @param more of every server's configuration */
  static async start(engine: EngineRelease, more = ''): Promise<ForeignCluster> {
    const authority = await Authority.create('by hand');
    const network = `127.98.${randomInt(256)}`;
    const { auditByApi } = engineCapabilities(engine);
    const hcl = (auditByApi ? '' : audit('own', 'audit.log')) + more;
    const start = (host: number) =>
      RunningEngine.start(authority, `${network}.${host}`, `vault-${host}`, { engine, hcl });
    const [first, ...others] = await Promise.all([start(1), start(2), start(3)]);
    const keys = await first.client.init({ kind: 'unseal', shares: 3, threshold: 2, protection: 'plaintext' });
    const shares = keys.shares.slice(0, 2);
    for (const key of shares) await first.client.unseal({ key });
    const cluster = new ForeignCluster(authority, [first, ...others], keys.rootToken, shares);
    await until('it leads', async () => (await first.client.health()).code === 200 || { not: 'yet' });
    for (const { client } of others) {
      await client.raft.join({ leader_api_addr: first.address, leader_ca_cert: authority.pem });
      for (const key of shares) await client.unseal({ key });
    }
    await cluster.root.mounts.enable(MOUNT, { type: 'kv', options: { version: '2' } });
    if (auditByApi) {
      await cluster.root.audit.enable('own', { type: 'file', options: { file_path: first.auditFile } });
    }
    const voting = async () => {
      const { healthy, voters } = await cluster.root.autopilot.state();
      return (healthy && voters.length === 3) || { not: voters };
    };
    await until('all vote', voting, 90_000);
    return cluster;
  }

  /** Logged in as root at the first server, which leads. */
  get root(): EngineClient {
    return this.servers[0].client.withToken(this.token);
  }

  /** Starts a client that counts at the first server. */
  countingClient(): CountingClient {
    return CountingClient.withToken({ address: this.servers[0].address, ca: this.authority.pem }, MOUNT, this.token);
  }

  /** Everything that an adoption could change before it takes the cluster over. */
  async settings(): Promise<unknown> {
    const { root } = this;
    const servers = (await root.raft.configuration()).map(({ node_id, voter }) => [node_id, voter]);
    return { servers, audit: await root.audit.list(), autopilot: await root.autopilot.configuration() };
  }

  /** Adds an audit device that every machine can open, as the refusal of an adoption says for OpenBao. */
  async auditAnywhere(): Promise<void> {
    for (const server of this.servers) await server.configure(audit('anywhere', 'stdout'));
    const isThere = async () => 'anywhere/' in (await this.root.audit.list()) || { not: 'there' };
    await until('the device is there', isThere);
  }

  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.stop()));
  }
}

/** A client with a token, which writes one number after the other and can be sent to another address. */
export class MovingClient {
  readonly acknowledged: number[] = [];
  private running = true;
  private readonly done: Promise<void>;

  constructor(public engine: EngineClient) {
    this.done = this.write();
  }

  /** Ends the writes, and returns the acknowledged ones that cannot be read at this engine. */
  async lost(engine: EngineClient): Promise<number[]> {
    this.running = false;
    await this.done;
    const lost: number[] = [];
    for (const number of this.acknowledged) {
      if ((await engine.kv2(MOUNT).get(`numbered/${number}`))?.data['value'] !== number) lost.push(number);
    }
    return lost;
  }

  private async write(): Promise<void> {
    for (let number = 1; this.running; number += 1) {
      try {
        await this.engine.kv2(MOUNT).put(`numbered/${number}`, { value: number }, { deadlineMs: 2_000 });
        this.acknowledged.push(number);
      } catch (error) {
        if (!(error instanceof EngineError || error instanceof EngineUnreachable)) throw error;
      }
      await delay(25);
    }
  }
}
