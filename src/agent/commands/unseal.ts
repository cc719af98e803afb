import { EngineError } from '../../engine/client/errors.js';
import type { NodeClient } from '../../engine/client/node-client.js';
import { sealAhead } from '../../engine/client/seal.js';
import { QuorateError, type UnsealRequest } from '../../protocol/index.js';
import { awaitEngine } from '../engine/await.js';
import type { Node } from '../node.js';

type SealStatus = Awaited<ReturnType<NodeClient['sealStatus']>>;

/** Whether the engine is still sealed, and how many shares it has. */
type Outcome = Pick<SealStatus, 'sealed' | 'progress'>;

/** How often the shares are given again while somebody else interferes. */
const ATTEMPTS = 5;

/**
 * Gives the engine one unseal share. In an engine that was started to migrate its seal, the share counts for the
 * migration.
 *
 * No engine closes `sys/unseal` to strangers. If a stranger made the engine forget the earlier shares, they are given
 * again. If a stranger added a false share, this is found out, and the holder who gave a share here is not blamed.
 *
 * @throws QuorateError `QRT-WRONG-SHARE` when the share is malformed, or a quorum of shares that came through this
 * agent makes no key; `QRT-UNSEAL-DISTURBED` when shares that came another way made the unseal fail: those that came
 * through this agent still count.
 */
export async function unseal(node: Node, { key }: UnsealRequest): Promise<Outcome> {
  const { shares, memory } = node;
  return await awaitEngine(node, 'take an unseal share', async (engine) => {
    const before = await engine.sealStatus().catch((error: unknown) => {
      if (sealAhead(error) === null) throw error;
    });
    if (!before?.sealed) {
      shares.forget();
      return { sealed: false, progress: 0 };
    }
    // Strangers cannot reach a closed listener. There a joiner answers "still sealed" to the right shares and unseals
    // up to a second later, so that this does not mean a wrong key.
    if (memory.get().listener === 'closed' || before.n === 0) {
      const after = await give(engine, key, before.migration);
      if (after) return after;
      throw wrongShares(node);
    }
    const isForgotten = before.progress < shares.counted;
    const after = isForgotten ? null : await give(engine, key, before.migration);
    const isWrong =
      !isForgotten && (!after || (after.sealed && after.progress === 0 && before.progress + 1 >= before.t));
    // The engine refuses a malformed share and keeps those that it had before.
    if (after === null && isWrong && (await engine.sealStatus()).progress === before.progress) throw wrongShares(node);
    shares.add(key);
    const outcome = after && !isWrong ? after : await giveAgain(node, engine, before);
    shares.counted = outcome.progress;
    if (!outcome.sealed) shares.forget();
    else if (isWrong) throw disturbed(node, `${outcome.progress} of ${before.t} shares count on`);
    return { sealed: outcome.sealed, progress: outcome.progress };
  });
}

/** Resets the unseal and gives all shares that came through this agent, until no stranger's share is among them. */
async function giveAgain(node: Node, engine: NodeClient, { migration, t }: SealStatus): Promise<Outcome> {
  let last: Outcome | null = null;
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    await engine.unseal({ reset: true });
    let given = 0;
    for (const share of node.shares.all) {
      last = await give(engine, share, migration);
      given += 1;
      if (last?.progress !== given) break;
    }
    if (last && (!last.sealed || last.progress === given)) return last;
    if (given >= t && !last?.progress) break;
  }
  node.shares.forget();
  throw last?.progress ? disturbed(node, 'nothing was kept') : wrongShares(node);
}

/** What a joiner answers, with 500, when its shares make another key than that of the cluster that it joins. */
const OTHER_KEY = 'error decrypting challenge';

/** Null when the engine turns the share down: it is malformed, or the shares make another key. */
async function give(engine: NodeClient, key: string, migrate: boolean): Promise<Outcome | null> {
  try {
    const { sealed, progress } = await engine.unseal({ key, migrate });
    return { sealed, progress };
  } catch (error) {
    if (error instanceof EngineError && (error.status === 400 || error.says(OTHER_KEY))) return null;
    throw error;
  }
}

function wrongShares(node: Node): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    `${node.identity.machine_id} stayed sealed: one of the shares is invalid`,
    'At least one share is wrong or belongs to another cluster. Nothing was consumed: enter the shares again.',
  );
}

function disturbed(node: Node, left: string): QuorateError {
  return new QuorateError(
    'QRT-UNSEAL-DISTURBED',
    `${node.identity.machine_id} stayed sealed: somebody sent it invalid shares without Quorate; ${left}`,
    'The shares entered here are not at fault: continue with the next one. Find out who else reaches the port of this sealed engine, and block them.',
  );
}
