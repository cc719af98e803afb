import { existsSync, readFileSync } from 'node:fs';
import * as z from 'zod';
import { processIdentity } from '../lib/pid-file.js';
import {
  digestOf,
  engineAdditions,
  hasPeerSeal,
  listenerMode,
  readAtStart,
  runtimeConfiguration,
} from '../protocol/index.js';
import { DurableDocument } from './durable-document.js';
import type { AgentHome } from './home.js';
import type { HeldKeys } from './peers/held-keys.js';

const agentState = z.object({
  configuration: runtimeConfiguration.nullable(),
  /** The options that the engine keeps until it is told to restart; left out when it has those of the configuration. */
  kept: z.object({ additions: engineAdditions.optional() }).optional(),
  listener: listenerMode,
  /** Whether the load balancer may send traffic here. Set after the trust gate, cleared before the node is removed. */
  admitted: z.boolean(),
  /** Whether the node is a non-voter, which takes no traffic although it is admitted. */
  follows: z.boolean().default(false),
  /** How many failovers to non-voters its data has been through. A leader with more has superseded that data. */
  takeovers: z.number().int().default(0),
  /** Whether the engine may hold a cluster's data. Set before it is asked to initialize or join, cleared by `wipe`. */
  used: z.boolean(),
  /** The engine process that was asked to join. One that is restarted too early never gets the rest of the data. */
  joiner: processIdentity.nullable().default(null),
  /** Set by `leave`: the engine stays stopped. */
  left: z.boolean(),
  /**
   * `halted`: the engine stays stopped while another node is recovered, or after a failover; `raw`: it runs in recovery
   * mode; `apart`: it runs without its cluster port.
   */
  recovery: z.enum(['off', 'halted', 'raw', 'apart']).default('off'),
});
export type AgentState = z.infer<typeof agentState>;

const FIRST: AgentState = {
  configuration: null,
  listener: 'closed',
  admitted: false,
  follows: false,
  takeovers: 0,
  used: false,
  joiner: null,
  left: false,
  recovery: 'off',
};

/**
 * Digest of the settings that the engine reads only when it starts; if it changes, a restart is needed. It leaves out
 * what matters elsewhere: peers (at a join), the load balancer's name (in certificates), snapshots and audit (to the
 * agent), and the former seal (to a node that starts with another one).
 */
export function startSignature({ configuration, listener }: AgentState, trusted = ''): string {
  return digestOf({
    listener,
    // The engine reads the CAs for its connection to the seal server only when it starts.
    ...(configuration?.seal.type === 'transit' && trusted !== '' && { trusted }),
    configuration: readAtStart(configuration),
  });
}

const WITH_PEER_SEAL = ' peers ';

/** {@link startSignature} of a node in this state, with the keys of its peer seal. */
export function signatureOf(state: AgentState, { home, peerKeys }: { home: AgentHome; peerKeys: HeldKeys }): string {
  const signature = startSignature(state, trustedOf(home));
  return hasPeerSeal(state.configuration) ? `${signature}${WITH_PEER_SEAL}${peerKeys.readAtStart}` : signature;
}

/** Whether the engine that was started with this signature has a peer seal, whatever was delivered since. */
export function isWithPeerSeal(signature: string | null): boolean {
  return signature?.includes(WITH_PEER_SEAL) === true;
}

/** The state with the options that the engine's file has, which may be older than those that were delivered. */
export function inForce(state: AgentState): AgentState {
  const { configuration, kept } = state;
  return configuration && kept ? { ...state, configuration: { ...configuration, additions: kept.additions } } : state;
}

/** The CAs whose servers this node trusts (PEM); empty before it is enrolled. */
function trustedOf({ tls }: AgentHome): string {
  return existsSync(tls.serverCa) ? readFileSync(tls.serverCa, 'utf8') : '';
}

/** The agent's state, which survives its restarts. */
export class AgentMemory {
  private readonly document: DurableDocument<AgentState>;
  private current: AgentState;

  constructor(home: AgentHome) {
    this.document = new DurableDocument(home.state, agentState);
    this.current = this.document.read() ?? FIRST;
  }

  get(): AgentState {
    return this.current;
  }

  /** Changes the state; it is on disk when this returns. */
  update(change: Partial<AgentState>): AgentState {
    const next = { ...this.current, ...change };
    this.document.write(next);
    this.current = next;
    return next;
  }
}
