import { randomUUID } from 'node:crypto';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import * as z from 'zod';
import { bundle } from '../../../src/custody/index.js';
import { CERTIFICATE_MOUNT } from '../../../src/schema/index.js';
import { until } from '../until.js';
import { type LabAccess, MOUNT } from './lab-access.js';

const DEADLINE_MS = 10_000;
const PAUSE_MS = 30;
/** For suites whose subject is something else: they should not wait for a processor. */
const CALM_MS = 200;

const counted = z.object({
  data: z.object({ data: z.object({ value: z.number() }), metadata: z.object({ version: z.number() }) }),
});
const written = z.object({ data: z.object({ version: z.number() }) });

/** Where a client reaches the cluster. */
interface Entry {
  /** `https://host:port` */
  readonly address: string;
  readonly ca: string;
}

/** The load balancer of an environment, with the authorities that it has now. */
export async function entryOf(access: LabAccess, balancer?: string): Promise<Entry> {
  const ca = bundle((await access.environment.signer.authorities()).server);
  return { address: `https://${balancer ?? (await access.balancer())}:8200`, ca };
}

/** Expects that a client which counts before, during and after `work` always reads what it was told. */
export async function whileCounting<T>(
  through: LabAccess | CountingClient,
  work: (client: CountingClient) => Promise<T>,
): Promise<T> {
  const client = through instanceof CountingClient ? through : await startCalm(through);
  try {
    await client.countsOn();
    const result = await work(client);
    await client.countsOn();
    expect(client.old).toEqual([]);
    return result;
  } finally {
    await client.stop();
  }
}

async function startCalm(access: LabAccess): Promise<CountingClient> {
  const balancer = await access.balancer();
  await access.prepareMount(balancer);
  return await CountingClient.start(access, balancer, CALM_MS);
}

/**
 * Counts through a load balancer: reads a number, adds one, writes it. Every request has a connection of its own, so that
 * each may reach another node, and none of the product's code is involved.
 */
export class CountingClient {
  /** Reads that gave an older version than the client had been told. */
  readonly old: string[] = [];
  /** Requests that got no answer, or an error. */
  readonly failures: string[] = [];
  /** How far it has counted, as it was told. */
  count = 0;
  /** The secret that holds its count. */
  readonly secret = `counted-${randomUUID()}`;
  private running = true;
  private readonly done: Promise<void>;

  /** @param pauseMs between two counts */
  static async start(access: LabAccess, balancer: string, pauseMs = PAUSE_MS): Promise<CountingClient> {
    const login = await access.cluster.logins.connect('admin', balancer);
    const logIn = async () => (await login.cert(CERTIFICATE_MOUNT).login('admin')).client_token;
    return new CountingClient(await entryOf(access, balancer), MOUNT, await logIn(), logIn, pauseMs);
  }

  /** For a cluster without an admin certificate. */
  static withToken(entry: Entry, mount: string, token: string, pauseMs = CALM_MS): CountingClient {
    return new CountingClient(entry, mount, token, async () => token, pauseMs);
  }

  private constructor(
    /** Changed when clients are sent elsewhere. */
    public entry: Entry,
    private readonly mount: string,
    private token: string,
    private readonly logIn: () => Promise<string>,
    private readonly pauseMs: number,
  ) {
    this.done = this.countOn();
  }

  /** Waits until it has read and written once more. */
  async countsOn(): Promise<void> {
    const before = this.count;
    await until('the client counts on', async () => this.count > before + 1 || { not: this.count }, 60_000);
  }

  /** Stops counting. @returns what was read as older than the client had been told */
  async stop(): Promise<readonly string[]> {
    this.running = false;
    await this.done;
    return this.old;
  }

  private async countOn(): Promise<void> {
    let reported = 0;
    while (this.running) {
      // A request that fails is no answer: clients repeat it.
      const found = await this.attempt('GET');
      // A long run outlasts a token.
      if (found?.status === 403) this.token = await this.logIn().catch(() => this.token);
      const seen = found?.status === 404 ? { value: 0, version: 0 } : stateIn(found);
      if (seen !== null) {
        if (seen.version < reported) this.old.push(`told version ${reported}, read ${seen.version}`);
        // With the version that it read, no late write can undo a later one.
        const body = { data: { value: seen.value + 1 }, options: { cas: seen.version } };
        const answer = await this.attempt('POST', body);
        const { data } = written.safeParse(answer?.body);
        if (data) {
          reported = data.data.version;
          this.count = seen.value + 1;
          if (this.count !== reported) this.old.push(`counted to ${this.count} in ${reported} writes`);
        }
      }
      await delay(this.pauseMs);
    }
  }

  private async attempt(method: string, body?: unknown) {
    const answer = await this.send(method, body).catch(
      (error: unknown) => void this.failures.push(`${method}: ${error}`),
    );
    if (answer && answer.status !== 200 && answer.status !== 404) this.failures.push(`${method}: ${answer.status}`);
    return answer ?? null;
  }

  private async send(method: string, body?: unknown): Promise<{ status: number | undefined; body: unknown }> {
    const url = `${this.entry.address}/v1/${this.mount}/data/${this.secret}`;
    const headers = { 'x-vault-token': this.token };
    const signal = AbortSignal.timeout(DEADLINE_MS);
    return await new Promise((resolve, reject) => {
      const sent = request(url, { method, ca: this.entry.ca, headers, agent: false, signal }, (response) => {
        text(response).then((content) => resolve({ status: response.statusCode, body: jsonOf(content) }), reject);
      });
      sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
    });
  }
}

function stateIn(answer: { readonly body: unknown } | null): { value: number; version: number } | null {
  const { data } = counted.safeParse(answer?.body);
  return data ? { value: data.data.data.value, version: data.data.metadata.version } : null;
}

function jsonOf(content: string): unknown {
  try {
    return JSON.parse(content);
  } catch {
    return null;
  }
}
