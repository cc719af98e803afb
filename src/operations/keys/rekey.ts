import * as z from 'zod';
import type { JobContext, StepContext } from '../../cluster/index.js';
import {
  availableShares,
  BEGUN_ANEW,
  confirmedKeys,
  excludesAny,
  givingShares,
  hasRecoveryRecords,
  isMasterKeyExposed,
  readOpeners,
  recordRotation,
  shareHolders,
  type TurnShares,
} from '../../cluster/index.js';
import { type Recipient, type ShareSet, staticSealKeys } from '../../custody/index.js';
import type { RekeyApi } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';
import { type Job, type JobStep, type Preparation, runJob } from '../job/job.js';
import { leaderWithoutToken, shareGiving, waiting } from './give-shares.js';
import { assertUnlinked, isRootKeyLinked } from './linked-keys.js';
import { masterKeyJob, RESEAL, rotateRootJob } from './rotate-root.js';
import { exposureDuring, interruptedRotation } from './rotation-end.js';

/** Where the nonce of our rekeying is kept, so that no share is given to a rekeying that somebody else started. */
const ATTEMPT = 'rekey/attempt';
const attempt = z.object({ nonce: z.string() });
/** Exists once recovery kits were written. */
const KITS = 'keys/kits';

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
 * {@link newSharesJob}, which also replaces the keys that former shares lead to, if the stack excludes their holders. With
 * an auto-seal, each share counts for both ceremonies. With the Shamir seal, the verification replaces the keys.
 *
 * @throws QuorateError of {@link rotateRootJob}; `QRT-NOT-REACHED` if a snapshot links the old keys to the new ones
 */
export function rekeyJob(share: TurnShares): Preparation<RekeyTurn> {
  return async (context, interrupted) => {
    const { access, spec } = context;
    const plain = await newSharesJob(share)(context, interrupted);
    const entry = await confirmedKeys(access, spec);
    if (plain.steps.length === 0 || entry.kind === 'unseal') return plain;
    const excludes = excludesAny(spec.custody, await readOpeners(access.store, entry));
    if (!excludes && !(await isRootKeyLinked(context, entry.generation))) return plain;
    await assertStaticKeyReplaced(context);
    const after = ({ steps }: Job<unknown>): Job<RekeyTurn> => ({
      steps,
      conclude: (ctx) => runJob(ctx, rekeyJob(share)),
    });
    // First, because the new keys are stored under it, and its restarts would end both ceremonies.
    if (await isMasterKeyExposed(access, spec)) return after(await masterKeyJob(context, []));
    const isResumed = (await interruptedRotation(access.working, interrupted)) !== undefined;
    if (!isResumed && interrupted.some(({ type }) => type === 'replace-master-key'))
      return after({ steps: [RESEAL], conclude: async () => undefined });
    const restart = isResumed ? null : await restartUnlessInStep(context);
    if (restart) return after(restart);
    const rotation = await rotateRootJob(share, true)(context, interrupted);
    return {
      steps: hasRecoveryRecords(spec) ? withRekeyBegun(rotation.steps) : rotation.steps,
      conclude: async (ctx) => {
        const { rotated } = await rotation.conclude(ctx);
        const exposure = rotated && exposureDuring(rotated, `quorate keys rekey ${spec.environment}`);
        if (exposure) throw exposure;
        if (rotated) await assertUnlinked(ctx, rotated.snapshot);
        const turn = await runJob(ctx, newSharesJob(share));
        const { pending } = await confirmedKeys(access, spec);
        if (rotated && turn.made && pending) await recordRotation(access, pending.generation);
        return turn;
      },
    };
  };
}

/** Begins the rekey before the first of these steps, so that the new root key gets no record for the former shares. */
function withRekeyBegun([first, ...rest]: readonly JobStep[]): readonly JobStep[] {
  if (first === undefined) return [];
  const run: JobStep['run'] = async (ctx) => {
    const { ceremonies } = await leaderWithoutToken(ctx);
    const holders = await shareHolders(ctx.spec, ctx.access.working);
    await begun(ctx, ceremonies.rekey('recovery'), ctx.spec.custody.threshold, holders);
    await first.run(ctx);
  };
  return [{ ...first, run }, ...rest];
}

/** A deploy refuses to keep that key, but one of an earlier release did not. @throws QuorateError `QRT-THRESHOLD` */
async function assertStaticKeyReplaced({ access: { working }, spec: { seal } }: JobContext): Promise<void> {
  if (seal.type !== 'static' || !(await working.read(KITS, z.object({})))) return;
  if ((await staticSealKeys(working, seal.options['key_id'] ?? '')).length > 1) return;
  throw new QuorateError(
    'QRT-THRESHOLD',
    'the recovery kits of former holders contain the key of the static seal',
    'Give `Seal.static` another `keyId`, deploy, and run this command again.',
  );
}

/** After an interruption one ceremony may have more shares than the other, and would end first. Null if neither has. */
async function restartUnlessInStep(context: JobContext): Promise<Job<void> | null> {
  const { leader, ceremonies } = await leaderWithoutToken(context);
  const apis = [ceremonies.rekey('unseal'), ceremonies.rekey('recovery')];
  const [root, recovery] = await Promise.all(apis.map((api) => api.status()));
  const known = await context.access.working.read(ATTEMPT, attempt);
  const given = recovery?.nonce === known?.nonce ? recovery?.progress : 0;
  if (root?.progress === given) return null;
  const run = async () => {
    for (const api of apis) {
      const { started, nonce } = await api.status();
      if (started) await api.cancel(nonce);
    }
  };
  const reason = `${leader} discards the shares of an interrupted attempt, so their holders enter them again`;
  return { steps: [{ step: { type: 'cancel-rekeying' }, reason, run }], conclude: async () => undefined };
}

/**
 * The turn of one present share holder in a rekeying, which makes new shares for the holders that the stack names now.
 * The new shares are kept, encrypted, before anybody verifies them; until that is done the old ones stay in use.
 *
 * @param share the share that a person gave; null where the lab's own key decrypts them
 */
export function newSharesJob(share: TurnShares): Preparation<RekeyTurn> {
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
    const holders = await shareHolders(spec, access.working, entry.recipients);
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
        const root = await ceremonies.rekey('unseal').status();
        if (root.started) await ceremonies.rekey('unseal').cancel(root.nonce);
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
