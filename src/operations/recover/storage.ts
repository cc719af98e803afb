import * as z from 'zod';
import { availableShares, type CeremonyTurn, type JobContext, type TurnShares, takeTurn } from '../../cluster/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';
import type { Job, Preparation } from '../job/job.js';
import { shareGiving } from '../keys/give-shares.js';
import { ATTEMPT, recoveryEngine, recoveryUnderWay, TOKEN } from './recovery-mode.js';

const kept = z.object({ token: z.string() });

/** The names below a path of the storage; directories end with a slash. */
export async function listStorage(context: JobContext, path: string): Promise<readonly string[]> {
  const engine = await storageOf(context);
  return await answered(context, engine.raw.list(path));
}

/** The decrypted entry at a path of the storage. @throws QuorateError `QRT-NO-ENTRY` */
export async function readStorage(context: JobContext, path: string): Promise<string> {
  const engine = await storageOf(context);
  const value = await answered(context, engine.raw.read(path));
  if (value !== null) return value;
  throw noEntry(path);
}

/** Deletes an entry of the storage. Only restoring a snapshot can bring it back. */
export function deleteStorageJob(path: string): Preparation<{ readonly deleted: string }> {
  return async (context): Promise<Job<{ readonly deleted: string }>> => {
    await readStorage(context, path);
    return {
      steps: [
        {
          step: { type: 'delete-storage', path },
          reason: 'the entry exists, and only a snapshot can undo its deletion',
          run: async (ctx) => {
            const engine = await storageOf(ctx);
            await answered(ctx, engine.raw.remove(path));
          },
        },
      ],
      conclude: async () => ({ deleted: path }),
    };
  };
}

async function storageOf(context: JobContext): Promise<EngineClient> {
  const recovery = await recoveryUnderWay(context);
  const known = await context.access.working.read(TOKEN, kept);
  if (known === undefined) throw noToken(context.spec.environment);
  return (await recoveryEngine(context, recovery)).withToken(known.token);
}

/** Explains a refusal: the engine forgets its recovery token when it is restarted. */
async function answered<T>({ spec }: JobContext, answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof EngineError && error.status === 403) throw noToken(spec.environment);
    throw error;
  }
}

function noToken(environment: string): QuorateError {
  return new QuorateError(
    'QRT-NO-RECOVERY-TOKEN',
    'there is no recovery token yet, or the node was started again since it was generated',
    `Generate one from a quorum of shares: quorate recover token ${environment}.`,
  );
}

function noEntry(path: string): QuorateError {
  return new QuorateError(
    'QRT-NO-ENTRY',
    `there is no entry ${path} in the storage`,
    'Directories end with a slash; `quorate recover list ENV PATH` shows what is there. Nothing was changed.',
  );
}

/** How many shares were given; the token itself is kept in the credential store and never shown. */
export type RecoveryTokenTurn = Omit<CeremonyTurn, 'token'> & { readonly made: boolean };

/**
 * Makes the token that gives access to the storage, from a quorum of recovery or unseal shares.
 *
 * @param share the share that a person gave; null where the lab's own key decrypts them
 */
export function recoveryTokenJob(share: TurnShares): Preparation<RecoveryTokenTurn> {
  return async (context) => {
    const recovery = await recoveryUnderWay(context);
    const shares = await availableShares(context.access, share);
    return shareGiving(
      shares,
      `the engine of ${recovery.node} generates a recovery token from a quorum of shares; it is valid until the recovery ends`,
      async (ctx) => {
        const { working } = ctx.access;
        const engine = await recoveryEngine(ctx, recovery);
        const { given, required, token } = await takeTurn(
          engine.generateRoot('recovery-token'),
          working,
          ATTEMPT,
          shares,
          ctx.progress,
        );
        if (token !== null) await working.write(TOKEN, { token });
        return { given, required, made: token !== null };
      },
    );
  };
}
