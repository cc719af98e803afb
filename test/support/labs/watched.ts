import { join } from 'node:path';
import { until } from '../until.js';
import type { Lab } from './lab.js';
import { hasten, RunningPrometheus } from './prometheus.js';

const MINUTE_MS = 60_000;

/** A lab that a real Prometheus watches, with the files that `quorate monitor` writes. */
export class Watched {
  /** Directory with the files of `quorate monitor`. */
  readonly dir: string;

  /** Begins to watch a lab that is deployed. */
  static async start(lab: Lab): Promise<Watched> {
    const { exitCode, text } = await lab.quorate(['monitor', lab.environment, '--out', 'watch']);
    if (exitCode !== 0) throw new Error(text);
    const dir = join(lab.dir, 'watch');
    hasten(dir);
    return new Watched(lab, await RunningPrometheus.start(dir));
  }

  private constructor(
    private readonly lab: Lab,
    readonly prometheus: RunningPrometheus,
  ) {
    this.dir = join(lab.dir, 'watch');
  }

  /** Waits until exactly the present nodes are scraped, and no alert but that for the release was even pending for ten seconds. */
  async quiet(): Promise<void> {
    const nodes = (await this.lab.status()).nodes.map(({ id }) => id);
    await until(
      'it is quiet',
      async () => {
        const up = (await this.prometheus.query('min_over_time(up[10s]) == 1')).map(({ node }) => node).toSorted();
        const alerts = await this.prometheus.query(
          'count_over_time(ALERTS{alertname!="QuorateEngineUnsupported"}[10s])',
        );
        return (up.join() === nodes.join() && alerts.length === 0) || { not: { nodes, up, alerts } };
      },
      MINUTE_MS,
    );
  }

  /** Waits until Prometheus has scraped the present role of every node. It misses a role that ends between two scrapes. */
  async seesLeader(): Promise<void> {
    const { leader, nodes } = await this.lab.status();
    const roles = nodes.map(({ id }) => `quorate_engine_active{node="${id}"} == ${Number(id === leader)}`);
    await until(`Prometheus sees ${leader} lead`, async () => {
      const seen = await this.prometheus.query(roles.join(' or '));
      return seen.length === nodes.length || { not: seen };
    });
  }

  /**
   * Waits until these alerts fire, and returns their texts.
   *
   * @param withinMs @default a minute
   */
  async firing(names: readonly string[], withinMs = MINUTE_MS): Promise<string> {
    return await until(
      `${names.join(' and ')} fire`,
      async () => {
        const alerts = await this.prometheus.alerts();
        const fire = alerts.filter(
          ({ state, labels }) => state === 'firing' && names.includes(labels['alertname'] ?? ''),
        );
        const all = new Set(fire.map(({ labels }) => labels['alertname']));
        return all.size === names.length ? JSON.stringify(fire) : { not: alerts };
      },
      withinMs,
    );
  }

  /** Waits until this alert has fired since the beginning. */
  async fired(name: string, withinMs: number): Promise<void> {
    const query = `max_over_time(ALERTS{alertname="${name}",alertstate="firing"}[1h])`;
    const poll = async () => (await this.prometheus.query(query)).length > 0 || { not: 'never' };
    await until(`${name} fires`, poll, withinMs);
  }

  /** Waits until this alert is neither firing nor pending. */
  async silent(name: string): Promise<void> {
    await until(
      `${name} ends`,
      async () => {
        const alerts = await this.prometheus.alerts();
        return !alerts.some(({ labels }) => labels['alertname'] === name) || { not: alerts };
      },
      2 * MINUTE_MS,
    );
  }

  stop(): Promise<void> {
    return this.prometheus.stop();
  }
}
