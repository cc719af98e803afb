import { once } from 'node:events';
import { request } from 'node:https';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';

/** How often it asks who the leader is, at most. */
const LEADER_MS = 300;

/** Writes on a new connection each time, to the first server that accepts it, as Go does with a name. It never retries. */
export class RoamingClient {
  readonly failures: { at: number; reason: string }[] = [];
  /** When it first saw each further leader. */
  readonly moves: number[] = [];
  /** Serial numbers of the certificates that it was shown. */
  readonly certificates = new Set<string>();
  /** The longest time between two acknowledged writes. */
  gapMs = 0;
  /** Each such time of half a second or more. */
  readonly gaps: { from: number; to: number }[] = [];
  written = 0;
  #running = true;
  readonly #done: Promise<void>;

  constructor(
    private readonly addresses: readonly string[],
    private readonly tls: { readonly ca: string; readonly servername?: string },
    private readonly token: string,
    private readonly pauseMs = 300,
  ) {
    this.#done = this.#run();
  }

  async stop(): Promise<void> {
    this.#running = false;
    await this.#done;
  }

  async #run(): Promise<void> {
    let [leader, acknowledged] = ['', Date.now()];
    for (let askedAt = 0; this.#running; await delay(this.pauseMs)) {
      try {
        await this.#send('POST', 'cubbyhole/count', JSON.stringify({ value: this.written + 1 }));
        this.written += 1;
        this.gapMs = Math.max(this.gapMs, Date.now() - acknowledged);
        if (Date.now() - acknowledged >= 500) this.gaps.push({ from: acknowledged, to: Date.now() });
        acknowledged = Date.now();
        if (acknowledged - askedAt < LEADER_MS) continue;
        askedAt = acknowledged;
        const seen = JSON.parse(await this.#send('GET', 'sys/leader')).leader_address || leader;
        if (leader !== '' && seen !== leader) this.moves.push(Date.now());
        leader = seen;
      } catch (error) {
        this.failures.push({ at: Date.now(), reason: String(error) });
      }
    }
  }

  async #send(method: string, path: string, body?: string): Promise<string> {
    const plain = await this.#connect();
    const socket = connectTls({ socket: plain, host: plain.remoteAddress, ...this.tls });
    socket.once('secureConnect', () => this.certificates.add(socket.getPeerCertificate().serialNumber));
    const headers = { 'x-vault-token': this.token };
    const options = { method, path: `/v1/${path}`, headers, signal: AbortSignal.timeout(10_000) };
    const sent = request({ ...options, createConnection: () => socket }).on('error', () => undefined);
    try {
      const [response] = await once(sent.end(body), 'response');
      const answer = await text(response);
      if (response.statusCode >= 300) throw new Error(`${plain.remoteAddress}: ${response.statusCode} ${answer}`);
      return answer;
    } finally {
      socket.destroy();
    }
  }

  async #connect(): Promise<Socket> {
    const reasons: string[] = [];
    for (const address of this.addresses) {
      const socket = connect(8200, address);
      const signal = AbortSignal.timeout(300);
      if (await once(socket, 'connect', { signal }).catch((error) => void reasons.push(error.code))) return socket;
      socket.destroy();
    }
    throw new Error(`no server accepts connections: ${reasons}`);
  }
}
