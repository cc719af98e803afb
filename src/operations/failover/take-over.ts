import {
  addressOf,
  awaitActive,
  ceremonyEngine,
  revokeForGood,
  type StepContext,
  setUp,
  takeTurn,
} from '../../cluster/index.js';
import { QuorateError } from '../../schema/index.js';

const ATTEMPT = 'takeover/attempt';

/**
 * Lets the operators of this environment log in to a cluster that was restored from another environment: so far it
 * knows only the operators there. A quorum of shares unseals the node if it is sealed, and makes a root token for this,
 * which is revoked at once.
 *
 * @param shares the shares that are available, which may be too few
 * @param command the command that continues here when it is run again
 * @throws QuorateError `QRT-SHARE-NEEDED` when more share holders have to run the same command
 */
export async function takeOver(
  ctx: StepContext,
  node: string,
  shares: readonly string[],
  command: 'failover' | 'adopt',
): Promise<void> {
  const { access } = ctx;
  const agent = await access.platform.agent(node);
  for (const one of (await agent.status()).engine.sealed === true ? shares : []) await agent.unseal({ key: one });
  const address = await addressOf(ctx, node);
  const engine = await access.logins.connect('operator', address);
  const { engine: observed } = await agent.status();
  if (observed.sealed === true && (observed.unseal_progress ?? 0) > 0)
    throw moreShares(observed.unseal_progress ?? 0, 'to unseal it');
  await awaitActive(ctx, node, engine, { purpose: 'with what was restored', command });
  const { engine: ceremonies } = await ceremonyEngine(ctx, node);
  const { given, token } = await takeTurn(ceremonies.generateRoot(), access.working, ATTEMPT, shares, ctx.progress);
  if (token === null) throw moreShares(given, 'for its new logins');
  const root = engine.withToken(token);
  await setUp(ctx, root);
  await access.logins.as('operator', address);
  await revokeForGood(root);
}

function moreShares(given: number, why: string): QuorateError {
  return new QuorateError(
    'QRT-SHARE-NEEDED',
    `${given} ${given === 1 ? 'share was' : 'shares were'} given ${why}, more are needed`,
    'The next share holder runs the same command.',
  );
}
