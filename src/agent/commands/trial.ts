// The agent's part of an upgrade trial or a drill on its machine. The copy runs in another unit, which has no network.
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { identityServer } from '../../engine/cloud-identity.js';
import { writeDurably } from '../../lib/atomic-file.js';
import { proxyFor, throughProxy } from '../../lib/proxy-agent.js';
import { Serializer } from '../../lib/serialize.js';
import { waitUntil } from '../../lib/wait-until.js';
import {
  CREDENTIALS_PORT,
  QuorateError,
  reasonOf,
  slownessOf,
  TRIAL_SOCKETS,
  type TrialReply,
  type TrialRequest,
  trialRelay,
  trialSockets,
} from '../../protocol/index.js';
import { cloudOf } from '../cloud.js';
import { proxyVariables } from '../company-network.js';
import { askMachine } from '../engine/root-command.js';
import { UnitSupervisor } from '../engine/unit-supervisor.js';
import { layoutOf } from '../home.js';
import type { Node } from '../node.js';

const START_MS = 20_000;
/** The stack's CAs, in the directory that the unit has as `/sockets`. */
const CAS = 'company-ca.pem';

/** What the agent keeps open for the running trial. */
interface Trial {
  readonly servers: Server[];
  /** The unit ends when this connection does, so it never outlives the agent. */
  lifeline?: Socket;
}
const trials = new WeakMap<Node, Trial>();
/** Not the node's own queue, so that a copy never delays a change of the member beside it. */
const changes = new Serializer();

/**
 * Starts an empty trial unit, in place of an earlier one.
 *
 * @throws QuorateError `QRT-FENCE` when this node cannot run a copy, `QRT-TRIAL-MACHINE` when the unit does not start
 */
export function startTrial(node: Node, request: TrialRequest): Promise<TrialReply> {
  return changes.run(() => start(node, request));
}

async function start(node: Node, request: TrialRequest): Promise<TrialReply> {
  const { identity, log } = node;
  const cloud = request.identity ? cloudOf(identity) : undefined;
  if (!hasUnits(node)) throw unfit(`${identity.machine_id} is a plain process`);
  if (request.identity && !cloud) throw unfit(`${identity.machine_id} has no cloud identity for the seal key`);
  // A member has its own configuration.
  if (!node.memory.get().used) Object.assign(process.env, proxyVariables(request.configuration, identity));
  const openings = request.key_services.map((at, index) => ({ ...at, socket: `seal${index}`, server: relayTo(at) }));
  if (cloud) {
    const server = identityServer(cloud, (reason) => log.warn({ reason }, 'the copy did not get cloud credentials'));
    openings.push({ address: '127.0.0.1', port: CREDENTIALS_PORT, socket: 'identity', server });
  }
  forget(node);
  const trial: Trial = { servers: openings.map(({ server }) => server) };
  trials.set(node, trial);
  const layout = layoutOf(identity);
  const cas = request.configuration.ca_certificates;
  try {
    await askMachine(layout.verbs, 'start-trial');
    if (cas) writeDurably(join(trialSockets(layout), CAS), cas, 0o644);
    for (const { socket, server } of openings) {
      const path = join(trialSockets(layout), socket);
      await once(server.listen(path), 'listening');
      chmodSync(path, 0o666);
    }
    trial.lifeline = await connected(
      join(trialSockets(layout), 'control'),
      START_MS * slownessOf(request.configuration),
    );
  } catch (cause) {
    await stop(node);
    throw new QuorateError(
      'QRT-TRIAL-MACHINE',
      `the trial's unit does not start on ${identity.machine_id}: ${reasonOf(cause)}`,
      "The cluster was not changed. Correct what the machine's journal reports, and run the command again.",
    );
  }
  const cleanUp = async () => (trials.get(node) === trial ? await stop(node) : undefined);
  trial.lifeline.resume().once('close', () => void changes.run(cleanUp).catch(warning(node)));
  log.info({ openings: openings.length }, 'an isolated copy of the cluster has started');
  const variables = { ...cloud?.variables, ...(cas && { SSL_CERT_FILE: `/sockets/${CAS}` }) };
  return { openings: openings.map(({ server, ...opening }) => opening), variables };
}

/** Returns when no process and no file of a trial is left on the machine. */
export function stopTrial(node: Node): Promise<void> {
  return changes.run(() => stop(node));
}

async function stop(node: Node): Promise<void> {
  forget(node);
  if (hasUnits(node)) await askMachine(layoutOf(node.identity).verbs, 'stop-trial');
}

/** Deletes the files of a trial that a power loss has interrupted. */
export function removeLeftoverTrial(node: Node): void {
  stopTrial(node).catch(warning(node));
}

/** The socket of the running trial that a CONNECT request asks for. */
export function trialSocket(node: Node, target: string | undefined): { readonly path: string } | undefined {
  const name = trials.has(node) ? TRIAL_SOCKETS.find((one) => trialRelay(one) === target) : undefined;
  return name && { path: join(trialSockets(layoutOf(node.identity)), name) };
}

function forget(node: Node): void {
  const trial = trials.get(node);
  trials.delete(node);
  trial?.lifeline?.destroy();
  for (const server of trial?.servers ?? []) server.close();
}

function hasUnits({ supervisor }: Node): boolean {
  return supervisor instanceof UnitSupervisor;
}

async function connected(path: string, deadlineMs: number): Promise<Socket> {
  const attempt = () => {
    const socket = connect(path).on('error', () => undefined);
    return once(socket, 'connect').then(
      () => socket,
      () => undefined,
    );
  };
  const socket = await waitUntil(attempt, { deadlineMs, intervalMs: 50 });
  if (socket) return socket;
  throw new Error(`its program did not answer within ${deadlineMs / 1_000} s`);
}

/** Connects as the node's own engine would: directly, or through the stack's proxy. */
function relayTo({ address, port }: TrialRequest['key_services'][number]): Server {
  return createServer((client) => {
    client.on('error', () => undefined);
    const proxy = proxyFor(address);
    (proxy ? throughProxy(proxy, address, port) : Promise.resolve(connect({ host: address, port }))).then(
      (upstream) => pipeline(client, upstream, client, () => upstream.destroy()),
      () => client.destroy(),
    );
  });
}

function warning({ log }: Node) {
  return (error: unknown) => log.warn({ reason: reasonOf(error) }, 'the files of an isolated copy were not deleted');
}

function unfit(why: string): QuorateError {
  return new QuorateError('QRT-FENCE', why, 'The cluster was not changed.');
}
