import type { Duplex } from 'node:stream';
import { checkServerIdentity, connect, type TLSSocket } from 'node:tls';
import { type AgentChannel, AgentClient } from '../channel/index.js';
import { readSpec } from '../cluster/index.js';
import { httpRequest, stillConnecting, type WaitOptions, waitUntil } from '../lib/index.js';
import { BALANCER_HEADER, hasCode, listenerOf, reasonOf, type StatusReport } from '../schema/index.js';
import type { EnvironmentStore } from '../state/index.js';

const ANSWER_MS = 10_000;
/** After checks have passed for so long, the balancers of Azure and Google Cloud send traffic: two checks of either. */
const CONVINCED_MS = 4_000;

/**
 * Waits for the agent of a machine that boots. Returns null once it answers, else why it does not.
 *
 * @param isHopeless asked after each failure
 * @throws QuorateError `QRT-HOST-KEY` at once when another machine answers
 */
export async function silenceOf(
  channel: AgentChannel,
  waiting: WaitOptions,
  isHopeless: () => Promise<boolean> = async () => false,
): Promise<string | null> {
  const { signal } = waiting;
  let reason = '';
  const answers = async () => {
    try {
      const bounded = AbortSignal.any([AbortSignal.timeout(ANSWER_MS), ...(signal ? [signal] : [])]);
      await new AgentClient(channel).status({ signal: bounded });
      return true;
    } catch (error) {
      if (hasCode(error, 'QRT-HOST-KEY')) throw error;
      reason = reasonOf(error);
      return (await isHopeless()) ? false : undefined;
    }
  };
  return (await waitUntil(answers, waiting)) ? null : reason;
}

/** What a health check finds. */
export type Health = 'healthy' | 'unhealthy';

/**
 * Asks the agent on this address whether its node takes traffic, as a load balancer does; null without an answer. Behind
 * the balancer of a cloud, a node is only healthy once that one knows it. The certificate is not checked: nothing is sent, and no answer here can verify that a machine is down.
 *
 * @param name only a certificate with this name counts as an answer
 * @param dial opens the connection. @default directly
 */
export async function healthAt(
  address: string,
  deadlineMs: number,
  name?: string,
  dial?: (to: ReturnType<typeof listenerOf>) => Promise<Duplex>,
): Promise<Health | null> {
  const to = listenerOf(address, 'probe');
  const ask = async () => {
    const signal = AbortSignal.timeout(deadlineMs);
    const socket = await dial?.(to);
    const tls = { rejectUnauthorized: false };
    const way = socket
      ? { createConnection: () => connect({ ...tls, socket: stillConnecting(socket) }) }
      : { ...tls, agent: false };
    return await httpRequest({ protocol: 'https:', ...to, path: '/ready', ...way, signal });
  };
  const answer = await ask().catch(() => null);
  if (answer === null) return null;
  answer.on('error', () => undefined).resume();
  if (name && checkServerIdentity(name, (answer.socket as TLSSocket).getPeerCertificate())) return null;
  const isKnown = Number(answer.headers[BALANCER_HEADER] ?? CONVINCED_MS) >= CONVINCED_MS;
  return answer.statusCode === 200 && isKnown ? 'healthy' : 'unhealthy';
}

/** An entry cannot be asked like a load balancer of ours: the nodes say which of them it may lead to. */
export async function entryAsBalancer(
  store: EnvironmentStore,
  targets: () => Promise<ReadonlyMap<string, Health>>,
): Promise<StatusReport['load_balancer']> {
  const address = (await readSpec(store))?.balancer_address ?? null;
  return address === null
    ? null
    : { address, failing_open: false, targets: [...(await targets())].map(([id, state]) => ({ id, state })) };
}
