import { type EngineClient, EngineError } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';
import { CERTIFICATE_MOUNT, slownessOf } from '../../schema/index.js';
import { addressOf, type StepContext } from './context.js';

/** After an election a sound standby answers 307 for up to 3 s, until it has connected to the leader again (measured). */
const RECONNECT_MS = 5_000;
const AGAIN_MS = 250;

/** Answers that an election causes. A leader that is deposed while it stores the token only says "internal error". */
export const DURING_ELECTION = [307, 500];

/**
 * Writes through the node with redirects off: a certificate login whose service token is revoked again. No mount of the
 * user's is touched. A standby that cannot forward continues answering 307: that rules the node out, other errors do not.
 */
export async function prove(context: StepContext, id: string): Promise<void> {
  const client = await context.access.logins.connect('operator', await addressOf(context, id));
  const deadlineMs = RECONNECT_MS * slownessOf(context.spec.settings);
  let last: EngineError | undefined;
  const attempt = async (): Promise<true | undefined> => {
    last = await failureOfWrite(client);
    return last === undefined || undefined;
  };
  if (await waitUntil(attempt, { deadlineMs, intervalMs: AGAIN_MS, signal: context.signal })) return;
  if (last?.status !== 307) throw last;
  throw new GateFinding(`${id} answered a write with 307 instead of forwarding it to the leader`);
}

/** Returns a failure that an election may have caused, and throws any other. */
async function failureOfWrite(client: EngineClient): Promise<EngineError | undefined> {
  try {
    const grant = await client.cert(CERTIFICATE_MOUNT).login('gate');
    await client.withToken(grant.client_token).token.revokeSelf();
    return undefined;
  } catch (error) {
    if (error instanceof EngineError && DURING_ELECTION.includes(error.status)) return error;
    throw error;
  }
}

/** Something final that a step found out about a node: it answered 307, it runs another version, it lags forever. */
export class GateFinding extends Error {
  override readonly name = 'GateFinding';
}
