import { once } from 'node:events';
import { get } from 'node:https';
import { text as consume } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import { bundle } from '../../../src/custody/index.js';
import { type FaultKind, PORTS, type Problem, type StatusReport } from '../../../src/schema/index.js';
import { CountingClient } from '../labs/counting-client.js';
import { Lab } from '../labs/lab.js';
import { LabAccess, MOUNT } from '../labs/lab-access.js';
import { Random } from '../property/sim/random.js';
import { until } from '../until.js';
import { followStatus, observeStatus, PATIENCE_MS, POLL_MS } from './status.js';

export type Member = StatusReport['nodes'][number];

const CLIENTS = 2;
const BETWEEN_COUNTS_MS = 400;

/** A lab with clients that count, and an operator who types only what `quorate status` says. */
export class Scene {
  /** Every command that the operator typed, with its exit code. */
  readonly typed: string[] = [];
  readonly lab: Lab;
  readonly random: Random;
  access: LabAccess;
  /** The clients log in with it, also after the project has moved. */
  private readonly ofClients: LabAccess;
  private clients: readonly CountingClient[] = [];
  private clusterId: string | null = null;

  /** @param variables of the lab's commands */
  constructor(seed: number, variables: Readonly<Record<string, string>> = {}) {
    this.lab = Lab.create({ label: 'troubles', variables });
    this.access = new LabAccess(this.lab);
    this.ofClients = new LabAccess(this.lab);
    this.random = new Random(seed);
  }

  /** @param variables of the first deploy */
  async open(variables: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.lab.deploy(variables);
    const balancer = await this.access.balancer();
    await this.access.prepareMount(balancer);
    this.clusterId = (await this.lab.status()).cluster_id;
    const start = () => CountingClient.start(this.ofClients, balancer, BETWEEN_COUNTS_MS);
    this.clients = await Promise.all(Array.from({ length: CLIENTS }, start));
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.stop()));
    await Promise.all([this.access.close(), this.ofClients.close()]);
    await this.lab.remove();
  }

  async moveProject(): Promise<void> {
    await this.access.close();
    this.lab.move();
    this.access = new LabAccess(this.lab);
  }

  /** A random node in this state. @default the active one or a standby */
  async member(state?: 'active' | 'standby'): Promise<Member> {
    const wanted = state ?? (this.random.chance(0.5) ? 'active' : 'standby');
    const { nodes } = await this.observe('the cluster is healthy', ({ healthy }) => healthy);
    const found = this.random.pick(nodes.filter((node) => node.state === wanted));
    if (found) return found;
    throw new Error(`no node is ${wanted}: ${JSON.stringify(nodes)}`);
  }

  /** Runs `quorate status` until it shows this. */
  observe(what: string, shows: (report: StatusReport) => boolean): Promise<StatusReport> {
    return observeStatus(this.lab, what, shows);
  }

  /** Waits until status names this problem of this node, with this advice. */
  async told(code: string, { id }: Member, advice = ''): Promise<void> {
    const isIt = (one: Problem) => one.code === code && one.message.includes(id) && one.fix.includes(advice);
    await this.observe(`status names ${code} of ${id}`, ({ healthy, problems }) => !healthy && problems.some(isIt));
  }

  /** What the node's agent answers on its probe port. */
  async probe(path: string, { address }: Member): Promise<string> {
    const ca = bundle((await this.access.environment.signer.authorities()).server);
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const [response] = await once(
      get(`https://${address}:${PORTS.probe}${path}`, { ca, agent: false, signal }),
      'response',
    );
    return await consume(response);
  }

  /** Waits until the node's metrics have the fault, from which Prometheus raises its alert. */
  async metricsShow(kind: FaultKind, node: Member): Promise<void> {
    const line = new RegExp(`^quorate_node_fault\\{.*kind="${kind}".*\\} 1$`, 'm');
    await until(`the metrics have the fault ${kind}`, async () => {
      const metrics = await this.probe('/metrics', node);
      return line.test(metrics) || (await delay(POLL_MS, { not: metrics }));
    });
  }

  /** Waits until the load balancer sends this node no clients. */
  async outOfBalancer({ id }: Member): Promise<void> {
    await this.observe(`${id} gets no clients`, ({ load_balancer }) =>
      (load_balancer?.targets ?? []).some((target) => target.id === id && target.state === 'unhealthy'),
    );
  }

  /** Waits until every client has counted further. */
  async clientsCount(): Promise<void> {
    const goals = this.clients.map((client) => ({ client, goal: client.count + 3 }));
    const haveCounted = async () => goals.every(({ client, goal }) => client.count >= goal) || { not: 'counting' };
    await until('the clients count', haveCounted, PATIENCE_MS);
  }

  /** Types the first command that status says to run, until the cluster is healthy. */
  async followStatus(): Promise<void> {
    await followStatus(this.lab, (line) => this.typed.push(line));
  }

  /** Expects the same cluster, healthy, with nothing to deploy, and clients that have read nothing old. */
  async expectWhole(): Promise<void> {
    await this.clientsCount();
    const report = await this.observe('the cluster is healthy', ({ healthy }) => healthy);
    expect(report).toMatchObject({ voters: 3, failure_tolerance: 1, cluster_id: this.clusterId });
    const { exitCode, text } = await this.lab.quorate(['diff', this.lab.environment]);
    expect.soft(exitCode, `status says healthy, and a deploy has something to do:\n${text}`).toBe(0);
    expect(this.clients.flatMap(({ old }) => old)).toEqual([]);
  }

  /** Stops the clients, and expects every node to give each of them its count. */
  async expectCounts(): Promise<readonly number[]> {
    const { nodes } = await this.lab.status();
    for (const client of this.clients) {
      expect(await client.stop()).toEqual([]);
      for (const { address } of nodes) {
        const stored = await (await this.access.admin(address)).kv2(MOUNT).get(client.secret);
        expect(stored).toEqual({ data: { value: client.count }, version: client.count });
      }
    }
    return this.clients.map(({ count }) => count);
  }
}
