import type { Duplex } from 'node:stream';
import { promptly } from '../lib/index.js';
import { reasonOf } from '../schema/index.js';
import {
  type AgentChannel,
  type AgentReply,
  type AgentRequest,
  AgentUnreachable,
  deadlineOf,
  exchangeKeeping,
  exchangeOver,
} from './channel.js';
import { throughAgent } from './relay.js';
import { START_MS, type Tunnel } from './tunnel.js';

/** An agent closes an idle connection after 5 s. */
const IDLE_MS = 2_000;

/** For each socket, a connection that is not in use, and the function that takes it. */
const idle = new WeakMap<Tunnel, Map<string, () => Duplex>>();

/** The agent behind a socket of a server. @param tunnel asked for every request */
export function tunnelChannel(tunnel: () => Promise<Tunnel>, socketPath: string): AgentChannel {
  return {
    relay: async (target) => {
      const stream = await (await tunnel()).connect(socketPath, AbortSignal.timeout(START_MS));
      return await throughAgent(stream, socketPath, target);
    },
    request: async (request) => {
      const signal = deadlineOf(request);
      try {
        const open = await promptly(signal, tunnel);
        if (request.method === 'GET') return await open.holding(() => read(open, socketPath, request, signal));
        return await exchangeOver(await open.connect(socketPath, signal), request, signal);
      } catch (error) {
        request.signal?.throwIfAborted();
        const message = `the agent behind ${socketPath} did not answer over SSH: ${reasonOf(error)}`;
        throw new AgentUnreachable(message, { cause: error });
      }
    },
  };
}

/** A convergence reads before every step, and a new connection costs a round trip. A read can be repeated if an old one fails. */
async function read(
  tunnel: Tunnel,
  socketPath: string,
  request: AgentRequest,
  signal: AbortSignal,
): Promise<AgentReply> {
  const kept = idle.get(tunnel)?.get(socketPath)?.();
  const stream = kept ?? (await tunnel.connect(socketPath, signal, { holdsProcess: false }));
  try {
    const reply = await exchangeKeeping(stream, request, signal);
    keep(tunnel, socketPath, stream);
    return reply;
  } catch (error) {
    stream.destroy();
    if (kept === undefined || signal.aborted) throw error;
    return await read(tunnel, socketPath, request, signal);
  }
}

function keep(tunnel: Tunnel, socketPath: string, stream: Duplex): void {
  const streams = idle.get(tunnel) ?? new Map<string, () => Duplex>();
  idle.set(tunnel, streams);
  if (streams.has(socketPath) || !stream.writable || !stream.readable) return void stream.destroy();
  const take = () => {
    clearTimeout(timer);
    streams.delete(socketPath);
    return stream.off('end', drop).off('error', drop);
  };
  const drop = () => void take().destroy();
  const timer = setTimeout(drop, IDLE_MS).unref();
  streams.set(socketPath, take);
  stream.once('end', drop).once('error', drop);
}
