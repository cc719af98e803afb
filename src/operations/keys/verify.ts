import type { StepContext } from '../../cluster/index.js';
import {
  availableShares,
  confirmedKeys,
  givingShares,
  isWeaker,
  readOpeners,
  revokeForGood,
  snapshot,
  type TurnShares,
  takeTurn,
} from '../../cluster/index.js';
import type { EntryIn } from '../../custody/index.js';
import type { RekeyApi } from '../../engine/index.js';
import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import type { EnvironmentStore } from '../../state/index.js';
import type { Preparation } from '../job/job.js';
import { type Leader, leaderWithoutToken, shareGiving } from './give-shares.js';
import { rotateRootJob } from './rotate-root.js';
import { exposureDuring, interruptedRotation } from './rotation-end.js';

const ATTEMPT = 'proof/attempt';

/** Progress in proving shares after one share holder's turn. */
export interface ProofTurn {
  /** Whether these are new shares, which come into force once they are verified, or the shares in use. */
  readonly of: 'new shares' | 'shares in force';
  readonly given: number;
  readonly required: number;
  readonly proven: boolean;
}

/**
 * One share holder's turn in proving that the shares work. New shares come into force by this; the shares in use make
 * a root token, which is revoked at once. New unseal shares that exclude former holders come with a new root key.
 *
 * @param share the share that a person gave; null where the lab's own key decrypts them
 */
export function verifySharesJob(share: TurnShares): Preparation<ProofTurn> {
  return async (context, interrupted) => {
    const { access, spec } = context;
    const entry = await confirmedKeys(access, spec);
    const { leader, engine, ceremonies, caution } = await leaderWithoutToken(context);
    const api = ceremonies.rekey(entry.kind);
    const waiting = (await api.status()).verification_nonce !== '';
    if (waiting && entry.pending === null) throw givenUp(spec.environment);
    const isResumed = (await interruptedRotation(access.working, interrupted)) !== undefined;
    if (isResumed || (waiting && spec.custody.type !== 'lab' && (await excludesUnsealHolders(access.store, entry))))
      return await withNewRootKey(share)(context, interrupted);
    const shares = await availableShares(access, share, entry.pending === null ? 'in force' : 'pending');
    return shareGiving(
      shares,
      waiting
        ? `${leader} activates the new shares once a quorum of them is verified${caution}`
        : `${leader} generates a root token from a quorum of shares, and the token is revoked at once${caution}`,
      async (ctx) => {
        if (waiting) return await withSnapshot(ctx, await proveNew(ctx, api, shares));
        return await proveByToken(ctx, { engine, ceremonies }, entry, shares).catch((error: unknown) => {
          if (entry.pending === null || !hasCode(error, 'QRT-WRONG-SHARE')) throw error;
          throw notInForce(spec.environment, error);
        });
      },
    );
  };
}

async function excludesUnsealHolders(store: EnvironmentStore, entry: EntryIn<'confirmed'>): Promise<boolean> {
  const { kind, pending } = entry;
  if (kind !== 'unseal' || pending === null) return false;
  return (await readOpeners(store, entry)).some((split) => isWeaker(split, pending));
}

function withNewRootKey(share: TurnShares): Preparation<ProofTurn> {
  return async (context, interrupted) => {
    const rotation = await rotateRootJob(share)(context, interrupted);
    return {
      steps: rotation.steps,
      conclude: async (ctx) => {
        const { given, required, rotated } = await rotation.conclude(ctx);
        const exposure = rotated && exposureDuring(rotated, `quorate keys rekey ${ctx.spec.environment}`);
        if (exposure) throw exposure;
        return { of: 'new shares', given, required, proven: rotated !== null };
      },
    };
  };
}

/** So that the new kits open the newest backup. The shares are in use even if this fails. */
async function withSnapshot(ctx: StepContext, turn: ProofTurn): Promise<ProofTurn> {
  if (!turn.proven || ctx.spec.custody.type === 'lab') return turn;
  await snapshot(ctx, 'manual', 'the first with the new shares').then(
    ({ id }) => ctx.progress(`${id} is the first snapshot for the new shares`),
    (error: unknown) => ctx.progress(`no snapshot has the new shares yet: ${reasonOf(error)}`),
  );
  return turn;
}

async function proveNew({ access }: StepContext, api: RekeyApi, shares: readonly string[]): Promise<ProofTurn> {
  const { nonce, t: required } = await api.verificationStatus();
  for (const share of shares) {
    const said = await givingShares(() => api.verify(share, nonce));
    if (!said?.complete) continue;
    await access.sealed.apply({ event: 'rekey-proven' });
    return { of: 'new shares', given: required, required, proven: true };
  }
  const { progress } = await api.verificationStatus();
  return { of: 'new shares', given: progress, required, proven: false };
}

/** Proves shares by making a root token, also new ones that came into force before custody recorded it. */
async function proveByToken(
  { access, progress }: StepContext,
  { engine, ceremonies }: Pick<Leader, 'engine' | 'ceremonies'>,
  { pending }: EntryIn<'confirmed'>,
  shares: readonly string[],
): Promise<ProofTurn> {
  const { given, required, token } = await takeTurn(
    ceremonies.generateRoot(),
    access.working,
    ATTEMPT,
    shares,
    progress,
  );
  if (token !== null) {
    await revokeForGood(engine.withToken(token));
    if (pending !== null) await access.sealed.apply({ event: 'rekey-proven' });
  }
  return { of: pending === null ? 'shares in force' : 'new shares', given, required, proven: token !== null };
}

/** The leader keeps a rekeying only in its memory, so that it is lost when leadership moves. */
function notInForce(environment: string, cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-REKEY-LOST',
    'the engine has discarded the new shares: leadership has moved since they were generated, or a share was wrong',
    `The previous shares stay valid. Generate new ones again: quorate keys rekey ${environment}.`,
    { cause },
  );
}

function givenUp(environment: string): QuorateError {
  return new QuorateError(
    'QRT-NO-REKEY',
    'the engine waits for the verification of new shares that were discarded here',
    `Cancel them on the engine: quorate keys rekey ${environment} --cancel.`,
  );
}
