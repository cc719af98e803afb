import { availableShares, type CeremonyTurn, type TurnShares, takeTurn } from '../../cluster/index.js';
import type { Preparation } from '../job/job.js';
import { leaderWithoutToken, shareGiving } from './give-shares.js';

const ATTEMPT = 'root/attempt';

/**
 * One share holder's turn in making a root token, for what none of Quorate's roles may do. The last share holder gets
 * the token; it is stored nowhere.
 *
 * @param share the share that a person gave; null where the lab's own key decrypts them
 */
export function rootTokenJob(share: TurnShares): Preparation<CeremonyTurn> {
  return async (context) => {
    const { leader, ceremonies, caution } = await leaderWithoutToken(context);
    const shares = await availableShares(context.access, share);
    return shareGiving(
      shares,
      `${leader} generates a root token from a quorum of shares; revoke it after use${caution}`,
      ({ access, progress }) => takeTurn(ceremonies.generateRoot(), access.working, ATTEMPT, shares, progress),
    );
  };
}
