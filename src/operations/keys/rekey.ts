import * as z from 'zod';
import type { StepContext } from '../../cluster/index.js';
import { availableShares, BEGUN_ANEW, confirmedKeys, givingShares, shareHolders } from '../../cluster/index.js';
import type { Recipient, ShareSet } from '../../custody/index.js';
import type { RekeyApi } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';
import type { JobStep, Preparation } from '../job/job.js';
import { leaderWithoutToken, shareGiving } from './give-shares.js';

/** Where the nonce of our rekeying is kept, so that no share is given to a rekeying that somebody else started. */
const ATTEMPT = 'rekey/attempt';
const attempt = z.object({ nonce: z.string() });

/** Progress of a rekeying after one share holder's turn. */
export interface RekeyTurn {
  readonly given: number;
  readonly required: number;
  /** Who gets the new shares. */
  readonly holders: readonly string[];
  /** Whether the new shares are in custody, encrypted, and wait for their holders to verify them. */
  readonly made: boolean;
}

/**
 * The turn of one present share holder in a rekeying, which makes new shares for the holders that the stack names now.
 * The new shares are kept, encrypted, before anybody verifies them; until that is done the old ones stay in use.
 *
 * @param share the share that a person gave; null where the lab's own key decrypts them
 */
export function rekeyJob(share: string | null): Preparation<RekeyTurn> {
  return async (context, interrupted) => {
    const { access, spec } = context;
    const entry = await confirmedKeys(access, spec);
    const { leader, ceremonies, caution } = await leaderWithoutToken(context);
    if ((await ceremonies.rekey(entry.kind).status()).verification_nonce !== '') {
      const { pending, threshold: required } = entry;
      if (pending === null || interrupted.length === 0) throw waiting(spec.environment);
      const holders = pending.recipients.map(({ name }) => name);
      return { steps: [], conclude: async () => ({ given: required, required, holders, made: true }) };
    }
    const shares = await availableShares(access, share);
    // Every recipient's key is tried before the engine is asked: shares that nobody can open are worse than none.
    const holders = await shareHolders(spec, access.working);
    const { threshold } = spec.custody;
    const names = holders.map(({ name }) => name);
    return shareGiving(
      shares,
      `${leader} generates ${holders.length} new ${entry.kind} shares of which ${threshold} are needed, for ${[...new Set(names)].join(', ')}${caution}`,
      async (ctx) => ({ ...(await giveAll(ctx, ceremonies.rekey(entry.kind), shares, holders)), holders: names }),
    );
  };
}

/** Cancels a rekeying; the shares in use stay in use. */
export const cancelRekeyJob: Preparation<{ readonly cancelled: boolean }> = async (context) => {
  const { access, spec } = context;
  const entry = await confirmedKeys(access, spec);
  const { leader, ceremonies } = await leaderWithoutToken(context);
  const { started, nonce } = await ceremonies.rekey(entry.kind).status();
  const steps: JobStep[] = [
    {
      step: { type: 'cancel-rekeying' },
      reason: `${leader} discards the shares that were entered; the current shares stay valid`,
      run: async (ctx: StepContext) => {
        await ctx.lock.assertHeld();
        // Custody first: as long as the engine still knows the rekeying, this command can be run again.
        await ctx.access.sealed.apply({ event: 'rekey-cancelled' });
        await ceremonies.rekey(entry.kind).cancel(nonce);
        await ctx.access.working.delete(ATTEMPT);
      },
    },
  ];
  return { steps: started ? steps : [], conclude: async () => ({ cancelled: started }) };
};

async function giveAll(
  ctx: StepContext,
  api: RekeyApi,
  shares: readonly string[],
  holders: readonly Recipient[],
): Promise<Omit<RekeyTurn, 'holders'>> {
  const { access, spec } = ctx;
  const { threshold } = spec.custody;
  const { nonce } = await begun(ctx, api, threshold, holders);
  const { required } = await api.status();
  for (const share of shares) {
    const said = await givingShares(() => api.update(share, nonce));
    if (!said?.complete) continue;
    const recipients = holders.map(({ name, fingerprint }) => ({ name, fingerprint }));
    const set: Omit<ShareSet, 'given'> = {
      generation: nonce,
      shares: holders.length,
      threshold,
      recipients,
      messages: said.keys_base64,
    };
    await access.sealed.apply({ event: 'rekey', set });
    await access.working.delete(ATTEMPT);
    return { given: required, required, made: true };
  }
  const { progress } = await api.status();
  return { given: progress, required, made: false };
}

/** Continues our own rekeying. Any other one is cancelled, because its new shares could go to other holders. */
async function begun(
  { access: { working }, progress }: StepContext,
  api: RekeyApi,
  threshold: number,
  holders: readonly Recipient[],
): Promise<z.infer<typeof attempt>> {
  const known = await working.read(ATTEMPT, attempt);
  const { started, nonce } = await api.status();
  if (started && known?.nonce === nonce) return known;
  if (known) progress(BEGUN_ANEW);
  if (started) await api.cancel(nonce);
  const fresh = await api.start({
    secret_shares: holders.length,
    secret_threshold: threshold,
    pgp_keys: holders.map(({ key }) => key),
    require_verification: true,
  });
  await working.write(ATTEMPT, { nonce: fresh.nonce });
  return { nonce: fresh.nonce };
}

/** The error for a ceremony while new shares wait for their verification. */
export function waiting(environment: string): QuorateError {
  return new QuorateError(
    'QRT-REKEY-WAITS',
    'new shares were already generated, and their holders have to verify them',
    `Each new holder runs: quorate keys verify ${environment}. To discard them: quorate keys rekey ${environment} --cancel.`,
  );
}
