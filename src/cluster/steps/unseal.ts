import type { AgentClient } from '../../channel/index.js';
import { decryptMessage, ensureKeyPair, type PgpKeyPair, type ShareSet } from '../../custody/index.js';
import { waitUntil } from '../../lib/index.js';
import { hasCode } from '../../schema/index.js';
import type { StepContext } from './context.js';

const UNSEALED_MS = 10_000;

type Shares = Pick<ShareSet, 'messages' | 'threshold'> & { readonly generation?: string };

/**
 * Unseals a node with the lab's own shares. Only a lab has a key that decrypts them without a person. After an
 * interrupted restore, the storage may need earlier shares than those that custody has as in use. They are tried,
 * too, and those that open it are in use from then on.
 */
export async function unseal({ access, signal }: StepContext, id: string): Promise<void> {
  const entry = await access.sealed.read();
  if (!entry || !('messages' in entry) || !entry.messages)
    throw new Error(`custody holds no shares to unseal ${id} with`);
  const key = await ensureKeyPair(access.working, 'lab');
  const agent = await access.platform.agent(id);
  const others: readonly Shares[] = entry.state === 'confirmed' ? entry.former.toReversed() : [];
  const { generation } = await withFirstThatFits(agent, key, [
    { messages: entry.messages, threshold: entry.threshold },
    ...others,
  ]);
  if (generation !== undefined) await access.sealed.apply({ event: 'back-in-force', generation });
  // A joiner loads the log before it is unsealed; giving it shares again meanwhile would disturb it.
  await waitUntil(async () => ((await agent.status()).engine.sealed === false ? true : undefined), {
    deadlineMs: UNSEALED_MS,
    intervalMs: 100,
    signal,
  });
}

async function withFirstThatFits(agent: AgentClient, key: PgpKeyPair, sets: readonly Shares[]): Promise<Shares> {
  let wrong: unknown;
  for (const set of sets) {
    try {
      for (const message of set.messages.slice(0, set.threshold)) {
        await agent.unseal({ key: await decryptMessage(message, key) });
      }
      return set;
    } catch (error) {
      if (!hasCode(error, 'QRT-WRONG-SHARE')) throw error;
      wrong ??= error;
    }
  }
  throw wrong;
}
