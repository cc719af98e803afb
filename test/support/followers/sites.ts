import { expect } from 'vitest';
import type { MovedBack } from '../../../src/operations/failover/failback.js';
import type { TakenOver } from '../../../src/operations/failover/to-non-voters.js';
import type { StatusReport } from '../../../src/schema/index.js';
import { Lab } from '../labs/lab.js';
import { LabAccess } from '../labs/lab-access.js';
import { killMachine } from '../labs/machines.js';
import { mainOf } from '../labs/main-of.js';
import { engineOf, LAB_SEAL } from '../labs/openbao.js';
import { until } from '../until.js';

type Nodes = StatusReport['nodes'];

/** A lab of OpenBao with non-voters. `QUORATE_LAB_NODES`, `FOLLOWERS` and `FOLLOWER_READS` change its stack. */
export class Sites {
  readonly lab: Lab;
  readonly access: LabAccess;

  constructor(label: string, variables: Readonly<Record<string, string>>) {
    const main = (environment: string) =>
      mainOf([{ environment }], {
        engine: `process.env['OLDER'] ? Engine.openbao('2.6.2') : ${engineOf('openbao')}`,
        nodes: "Number(process.env['QUORATE_LAB_NODES'] || 3)",
        followers:
          "{ zones: ['dc-2'], count: Number(process.env['FOLLOWERS'] || 1), reads: !!process.env['FOLLOWER_READS'] }",
        seal: `process.env['QUORATE_LAB_SEAL'] === 'peers' ? Seal.peers() : ${LAB_SEAL}`,
      });
    this.lab = Lab.create({ label, main, variables: { QUORATE_LAB_SEAL: 'static', ...variables } });
    this.access = new LabAccess(this.lab);
  }

  /** The nodes of both sites, as `quorate status` reports them. */
  async nodes(): Promise<{ readonly first: Nodes; readonly second: Nodes }> {
    const { nodes } = await this.lab.status();
    return { first: nodes.filter(({ zone }) => zone !== 'dc-2'), second: nodes.filter(({ zone }) => zone === 'dc-2') };
  }

  /** Expects a healthy cluster in which exactly the nodes of this site vote and take traffic. */
  async expectLedBy(site: 'first' | 'second'): Promise<StatusReport> {
    const status = await until('the cluster is healthy', async () => {
      const observed = await this.lab.status();
      return observed.healthy ? observed : { not: observed.problems };
    });
    const leading = idsOf(status.nodes.filter(({ zone }) => (zone === 'dc-2') === (site === 'second')));
    expect(idsOf(status.nodes.filter(({ voter }) => voter))).toEqual(leading);
    expect(idsOf(status.nodes.filter(({ follower }) => !follower))).toEqual(leading);
    expect(idsOf(status.load_balancer?.targets.filter(({ state }) => state === 'healthy') ?? [])).toEqual(leading);
    expect(leading).toContain(status.leader);
    return status;
  }

  async cutPower(nodes: Nodes): Promise<void> {
    await Promise.all(nodes.map(({ id }) => killMachine(this.access, id)));
  }

  /** Starts machines with the data that they had. */
  async powerOn(nodes: Nodes): Promise<void> {
    const { faults } = await this.access.environment.platformClient();
    await Promise.all(nodes.map(({ id }) => faults.start(id)));
  }

  failover(...args: string[]) {
    return this.lab.quorate(['failover', this.lab.environment, ...args]);
  }

  toFollowers(...args: string[]): Promise<TakenOver> {
    return this.#succeed('--to-followers', ...args);
  }

  back(): Promise<MovedBack> {
    return this.#succeed('--back');
  }

  async #succeed<T>(...args: string[]): Promise<T> {
    const { exitCode, text, stdout } = await this.failover('--yes', '--json', ...args);
    expect(exitCode, text).toBe(0);
    this.access.cluster.logins.forget();
    return JSON.parse(stdout);
  }

  async remove(): Promise<void> {
    await this.access.close();
    await this.lab.remove();
  }
}

export function idsOf(nodes: readonly { readonly id: string }[]): string[] {
  return nodes.map(({ id }) => id).toSorted();
}

/** What a command that is refused with this code has printed. */
export function refusedWith(code: string) {
  return { exitCode: 1, text: expect.stringContaining(code) };
}
