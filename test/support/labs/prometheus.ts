import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { request } from 'undici';
import * as z from 'zod';
import { freePort } from '../aws/aws-server.js';
import { PROMETHEUS } from '../monitoring/prometheus.js';
import { until } from '../until.js';

const HOST = '127.0.0.1';
const answer = z.object({
  data: z.object({ result: z.array(z.object({ metric: z.record(z.string(), z.string()) })) }),
});
const raised = z.object({
  data: z.object({
    alerts: z.array(
      z.object({
        state: z.enum(['pending', 'firing']),
        labels: z.record(z.string(), z.string()),
        annotations: z.record(z.string(), z.string()),
      }),
    ),
  }),
});

/** A Prometheus on a port of this computer, with the configuration in this directory. */
export class RunningPrometheus {
  private constructor(
    private readonly url: string,
    private readonly process: ReturnType<typeof start>,
  ) {}

  static async start(dir: string): Promise<RunningPrometheus> {
    const port = await freePort();
    const running = new RunningPrometheus(`http://${HOST}:${port}`, start(dir, port));
    const isReady = async () => {
      const { statusCode, body } = await request(`${running.url}/-/ready`);
      await body.dump();
      return statusCode === 200 || { not: statusCode };
    };
    await until('Prometheus is ready', () => isReady().catch((error: unknown) => ({ not: error })));
    return running;
  }

  /** Labels of the series that a query has at present. */
  async query(expr: string): Promise<readonly Readonly<Record<string, string>>[]> {
    const { data } = await this.get(`query?${new URLSearchParams({ query: expr })}`, answer);
    return data.result.map(({ metric }) => metric);
  }

  async alerts() {
    return (await this.get('alerts', raised)).data.alerts;
  }

  async stop(): Promise<void> {
    this.process.kill();
    await this.process;
  }

  private async get<T>(path: string, schema: z.ZodType<T>): Promise<T> {
    const { body } = await request(`${this.url}/api/v1/${path}`);
    return schema.parse(await body.json());
  }
}

/**
 * Makes the configuration in this directory look every few seconds, and the alerts fire after three. What is compared with
 * hours ago is compared with ten seconds ago, and a hundred leases are many.
 */
export function hasten(dir: string): void {
  for (const [name, slow, quick] of [
    ['prometheus.yml', /evaluation_interval: \S+/g, 'evaluation_interval: 1s'],
    // An agent waits a second for an engine that hangs.
    ['prometheus.yml', /scrape_interval: \S+/g, 'scrape_interval: 3s'],
    ['rules.yml', / for: \S+/g, ' for: 3s'],
    ['rules.yml', / offset \w+/g, ' offset 10s'],
    ['rules.yml', / > 10000 /g, ' > 100 '],
  ] as const) {
    const file = join(dir, name);
    writeFileSync(file, readFileSync(file, 'utf8').replaceAll(slow, quick));
  }
}

function start(dir: string, port: number) {
  const args = [
    `--config.file=${join(dir, 'prometheus.yml')}`,
    `--storage.tsdb.path=${join(dir, 'data')}`,
    `--web.listen-address=${HOST}:${port}`,
  ];
  return execa(PROMETHEUS ?? '', args, { reject: false, stdio: 'ignore' });
}
