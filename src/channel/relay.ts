import type { Duplex } from 'node:stream';
import { httpTunnel } from '../lib/index.js';
import { ENGINE_RELAY } from '../schema/index.js';

const ANSWER_MS = 5_000;

/**
 * A connection to the engine of a machine, relayed by the machine's agent.
 *
 * @param stream to the agent's socket; it cannot be used for anything else afterwards
 */
export function throughAgent(stream: Duplex, machine: string, path = ENGINE_RELAY): Promise<Duplex> {
  const asked = { createConnection: () => stream, path, signal: AbortSignal.timeout(ANSWER_MS) };
  return httpTunnel(asked, () => new Error(`the engine of ${machine} accepts no connections`)).catch(
    (error: unknown) => {
      stream.destroy();
      throw error;
    },
  );
}
