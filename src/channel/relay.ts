import type { Duplex } from 'node:stream';
import { httpTunnel } from '../lib/index.js';
import { ENGINE_RELAY, hasCode, QuorateError } from '../schema/index.js';

const ANSWER_MS = 5_000;

/**
 * A connection to the engine of a machine, relayed by the machine's agent.
 *
 * @param stream to the agent's socket; it cannot be used for anything else afterwards
 * @throws QuorateError `QRT-NO-RELAY` when the agent is from an earlier version, which does not relay
 */
export function throughAgent(stream: Duplex, machine: string, path = ENGINE_RELAY): Promise<Duplex> {
  const asked = { createConnection: () => stream, path, signal: AbortSignal.timeout(ANSWER_MS) };
  return httpTunnel(asked, () => new Error(`the engine of ${machine} accepts no connections`)).catch(
    (error: unknown) => {
      stream.destroy();
      // An agent that does not know this request closes the connection without an answer.
      throw hasCode(error, 'ECONNRESET') ? noRelay(machine) : error;
    },
  );
}

function noRelay(machine: string): QuorateError {
  return new QuorateError(
    'QRT-NO-RELAY',
    `the agent of ${machine} is too old to relay connections to its engine`,
    'Deploy once from a network that reaches the machines on port 8200: the new machines can relay connections.',
  );
}
