import { generateKeyPairSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { RequestListener, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Server as NetServer, Socket } from 'node:net';
import { nodeCapabilities } from '../../engine/node-capabilities.js';
import { BALANCER_HEADER, isWithin, listenerOf, PREFERRED_HEADER } from '../../protocol/index.js';
import { selfSigned } from '../keys/keys.js';
import { acceptsClients, isEnrolled, isFitForTraffic, type Node, ownHealthCode } from '../node.js';
import { takeoversToTell } from '../watch/sites.js';
import { fitnessOf } from './fitness.js';

/** Balancers of clouds check every 2 to 5 seconds. */
const SILENCE_MS = 20_000;
/** An engine that answers no health check for longer hangs. */
const SLOW_MS = 5_000;
const STANDBY = 429;
const TEN_YEARS_MS = 10 * 365 * 24 * 3_600_000;

/** What the load balancer of a cloud was told by this node, and so believes: a deploy cannot ask it. */
export class BalancerChecks {
  /** First and last of the latest checks that all passed. */
  #passed: { readonly first: number; readonly last: number } | null = null;

  /** @param sources networks (CIDR) that its health checks come from */
  constructor(private readonly sources: readonly string[]) {}

  /** Notes an answer, and returns for how many milliseconds the balancer has found the node ready. */
  note(caller: string, isReady: boolean, now = performance.now()): number {
    if (this.#passed && now - this.#passed.last > SILENCE_MS) this.#passed = null;
    if (isWithin(caller, this.sources))
      this.#passed = isReady ? { first: this.#passed?.first ?? now, last: now } : null;
    return this.#passed ? Math.round(this.#passed.last - this.#passed.first) : 0;
  }
}

/**
 * Endpoints for load balancers and monitors, without a token: `/live`, `/ready`, `/metrics`. `/live` does not depend on
 * the engine: an unreachable seal key makes nodes unready, but must not get them replaced. Other members ask
 * `/takeovers` and `/fitness`.
 */
export function probeServer(node: Node): Server {
  const { address, balancer } = node.identity;
  const checks = balancer && new BalancerChecks(balancer.checks);
  const answer: RequestListener = async (request, response) => {
    const [path, search] = (request.url ?? '').split('?');
    const query = new URLSearchParams(search);
    if (path === '/live') return response.writeHead(200).end('live\n');
    if (path === '/ready') return await answerReady(node, query, response, checks);
    if (path === '/metrics') return await answerMetrics(node, response);
    if (path === '/takeovers') return await answerTakeovers(node, query, response);
    if (path === '/fitness') return await answerFitness(node, query, response);
    return response.writeHead(404).end();
  };
  const server = createServer(tls(node), answer);
  if (balancer)
    divert(
      server,
      fromNetworks(balancer.checks, () => createServer(rsaTls(), answer)),
    );
  return server.listen(listenerOf(address, 'probe'));
}

/** Leaves the server only the connections that are not taken. */
export function divert(server: NetServer, takes: (connection: Socket) => boolean): void {
  const own = server.listeners('connection');
  server.removeAllListeners('connection').on('connection', (socket: Socket) => {
    if (!takes(socket)) for (const listener of own) listener.call(server, socket);
  });
}

/** Hands connections from these networks to another server, which is created for the first of them. */
function fromNetworks(sources: readonly string[], create: () => Server): (connection: Socket) => boolean {
  let other: Server | undefined;
  return (connection) => {
    if (!isWithin(connection.remoteAddress ?? '', sources)) return false;
    other ??= create();
    other.emit('connection', connection);
    return true;
  };
}

/**
 * For the health checks of a cloud, which verify no certificate. Azure does not document whether its probes accept
 * ECDSA, which the machine's own certificate has.
 */
function rsaTls(): { key: string; cert: string } {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  return { key, cert: selfSigned(privateKey, 'health checks', TEN_YEARS_MS, 'server') };
}

/** The machine's own certificate once it is enrolled; until then a self-signed one. */
export function tls(node: Node): { key: Buffer; cert: Buffer } {
  const { key, certificate, doorKey, doorCertificate } = node.home.tls;
  const enrolled = isEnrolled(node);
  return { key: readFileSync(enrolled ? key : doorKey), cert: readFileSync(enrolled ? certificate : doorCertificate) };
}

/** The status code of the engine's health check; null unless the node is admitted and its engine answers. */
export async function healthCodeOf(node: Node): Promise<number | null> {
  if (!node.memory.get().admitted || node.supervisor.process !== 'running') return null;
  return await ownHealthCode(node);
}

/** Whether the stack wants clients at standbys, which then answer reads themselves. */
function spreadsReads({ memory }: Node): boolean {
  const { configuration } = memory.get();
  if (!configuration || configuration.standby_reads === false) return false;
  return nodeCapabilities(configuration.engine).standbysAnswerThemselves;
}

/** With `drainingcode=404`, a node whose open connections should be left alone answers 404, as HAProxy expects. */
async function answerReady(node: Node, query: URLSearchParams, response: ServerResponse, checks?: BalancerChecks) {
  const caller = response.req.socket.remoteAddress ?? '';
  // The engine may not answer while leadership moves, and the clients of this node wait for that.
  const code = node.holdsClients ? STANDBY : await healthCodeOf(node);
  if (code !== null) node.answeredAt = performance.now();
  const ready = isFitForTraffic(node, code);
  if (code === 200 && !spreadsReads(node)) response.setHeader(PREFERRED_HEADER, 'true');
  if (checks) response.setHeader(BALANCER_HEADER, checks.note(caller, ready));
  const why = node.faults.has('audit') ? ': the audit log cannot be written' : '';
  const refusal = query.get('drainingcode') === '404' && isDraining(node, code) ? 404 : 503;
  response.writeHead(ready ? 200 : refusal).end(ready ? 'ready\n' : `not ready${why}\n`);
}

/** Whether a node that is not ready still serves the clients that it has: it leaves, restarts, or is only slow. */
function isDraining(node: Node, code: number | null): boolean {
  if (!acceptsClients(node)) return true;
  const isSlow = code === null && performance.now() - (node.answeredAt ?? Number.NEGATIVE_INFINITY) < SLOW_MS;
  return isSlow && node.supervisor.process === 'running' && node.faults.all.length === 0;
}

async function answerTakeovers(node: Node, query: URLSearchParams, response: ServerResponse) {
  const above = Number(query.get('above'));
  const reported = await takeoversToTell(node, above).catch(() => null);
  response.writeHead(reported === null ? 500 : 200).end(JSON.stringify(reported));
}

async function answerFitness(node: Node, query: URLSearchParams, response: ServerResponse) {
  const fitness = await fitnessOf(node, query.get('try')).catch(() => null);
  response.statusCode = fitness === null ? 500 : 200;
  response.end(JSON.stringify(fitness));
}

async function answerMetrics(node: Node, response: { writeHead(code: number): { end(body: string): void } }) {
  // Loaded on demand: most agents are never asked for metrics, and the library would be a tenth of what they load.
  const text = await import('./metrics.js').then(({ metrics }) => metrics(node)).catch(() => null);
  response.writeHead(text === null ? 500 : 200).end(text ?? 'the metrics could not be collected\n');
}
