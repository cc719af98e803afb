import { randomUUID } from 'node:crypto';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { CERTIFICATE_MOUNT } from '../../../src/schema/index.js';
import { until } from '../until.js';
import { entryOf } from './counting-client.js';
import { type LabAccess, MOUNT } from './lab-access.js';

const DEADLINE_MS = 5_000;

/** One acknowledged write. Times are milliseconds since the epoch. */
export interface Write {
  readonly key: string;
  readonly sent: number;
  readonly acknowledged: number;
}

/**
 * Writes a new secret at a fixed rate through the load balancer, whether or not earlier writes were answered. It keeps
 * one token for its whole life, and none of the product's code is involved in a write.
 */
export class SteadyWrites {
  readonly writes: Write[] = [];
  readonly #dir = randomUUID();
  readonly #running = new Set<Promise<unknown>>();
  readonly #timer: NodeJS.Timeout;
  #sent = 0;

  static async start(access: LabAccess, perSecond = 50): Promise<SteadyWrites> {
    const balancer = await access.balancer();
    await access.prepareMount(balancer);
    const login = await access.cluster.logins.connect('admin', balancer);
    const { client_token } = await login.cert(CERTIFICATE_MOUNT).login('admin');
    const { address, ca } = await entryOf(access, balancer);
    const client = new SteadyWrites(
      address,
      new Agent({ ca, keepAlive: true, maxSockets: 16 }),
      client_token,
      perSecond,
    );
    await client.goesOn(perSecond);
    return client;
  }

  private constructor(
    private readonly address: string,
    private readonly agent: Agent,
    private readonly token: string,
    perSecond: number,
  ) {
    this.#timer = setInterval(() => {
      const write = this.#write().finally(() => this.#running.delete(write));
      this.#running.add(write);
    }, 1_000 / perSecond);
  }

  /** Waits until so many more writes are acknowledged. */
  async goesOn(count = 20): Promise<void> {
    const wanted = this.writes.length + count;
    await until('writes are acknowledged', async () => this.writes.length >= wanted || { not: this.#sent }, 90_000);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#running);
  }

  /** Stops, and returns the acknowledged writes that the cluster does not have. */
  async missing(): Promise<readonly Write[]> {
    await this.stop();
    const { status, body } = await this.#send('GET', `metadata/${this.#dir}?list=true`);
    this.agent.destroy();
    if (status !== 200) throw new Error(`the secrets were not listed: ${status} ${body}`);
    const kept = new Set<string>(JSON.parse(body).data.keys);
    return this.writes.filter(({ key }) => !kept.has(key));
  }

  async #write(): Promise<void> {
    this.#sent += 1;
    const [key, sent] = [String(this.#sent), Date.now()];
    const answer = await this.#send('POST', `data/${this.#dir}/${key}`, { data: { key } }).catch(() => null);
    if (answer?.status === 200) this.writes.push({ key, sent, acknowledged: Date.now() });
  }

  #send(method: string, path: string, body?: unknown): Promise<{ status: number | undefined; body: string }> {
    const { agent, token } = this;
    const options = { method, agent, headers: { 'x-vault-token': token }, signal: AbortSignal.timeout(DEADLINE_MS) };
    return new Promise((resolve, reject) => {
      const sent = request(`${this.address}/v1/${MOUNT}/${path}`, options, (response) => {
        text(response).then((content) => resolve({ status: response.statusCode, body: content }), reject);
      });
      sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
    });
  }
}
