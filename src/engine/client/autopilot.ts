import * as z from 'zod';
import { dataOf, listOf } from './answer.js';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

const serverState = z.object({ healthy: z.boolean(), last_term: z.number() });

const stateBody = dataOf(
  z.object({
    healthy: z.boolean(),
    failure_tolerance: z.number(),
    leader: z.string(),
    voters: listOf(z.string()),
    servers: z.record(z.string(), serverState),
  }),
);
export type AutopilotState = z.infer<typeof stateBody>;

const configurationBody = dataOf(
  z.object({
    cleanup_dead_servers: z.boolean(),
    dead_server_last_contact_threshold: z.string(),
    last_contact_threshold: z.string(),
    max_trailing_logs: z.number(),
    min_quorum: z.number(),
    server_stabilization_time: z.string(),
  }),
);

/** Durations have Go's format (`10s`, `24h0m0s`). */
export type AutopilotConfiguration = z.infer<typeof configurationBody>;

const CONFIGURATION = 'sys/storage/raft/autopilot/configuration';

/** Autopilot, which watches the members and promotes new ones. */
export class AutopilotApi {
  constructor(private readonly transport: Transport) {}

  /** The answer is up to 5 s old. To know how far a node lags behind, ask its own `sys/leader`. */
  state(options?: CallOptions): Promise<AutopilotState> {
    return this.transport.json({ method: 'GET', path: 'sys/storage/raft/autopilot/state' }, stateBody, options);
  }

  configuration(options?: CallOptions): Promise<AutopilotConfiguration> {
    return this.transport.json({ method: 'GET', path: CONFIGURATION }, configurationBody, options);
  }

  /** Changes the given settings and keeps all others. */
  configure(body: Partial<AutopilotConfiguration>, options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'POST', path: CONFIGURATION, body }, options);
  }
}
