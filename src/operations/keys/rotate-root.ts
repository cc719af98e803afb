// Each key of the storage leads to the others, so they are replaced together (docs/decisions/052-rotating-the-root-key.md).
import {
  assertLed,
  assertOneVersion,
  availableShares,
  type Convergence,
  confirmedKeys,
  contextOnceSettled,
  converge,
  givingShares,
  type JobContext,
  list,
  nodeOf,
  readPeerSeal,
  recordRotation,
  replaceMasterKey,
  shareHolders,
  snapshot,
  type TurnShares,
} from '../../cluster/index.js';
import { masterKey } from '../../custody/index.js';
import type { EngineClient } from '../../engine/index.js';
import { deployCommand, QuorateError, type SnapshotManifest } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { leaderWithoutToken, shareGiving, waiting } from './give-shares.js';
import { noteLinkedRootKey } from './linked-keys.js';
import { type RotatedKey, rotateKeyJob } from './rotate.js';
import {
  awaitUpgradeRemoved,
  forgetRotation,
  interruptedRotation,
  type ReplacedKeys,
  type RotationEnd,
  rotationEnd,
} from './rotation-end.js';

/** Progress of a root key rotation after one share holder's turn. */
export interface RootTurn {
  readonly given: number;
  readonly required: number;
  /** Null until the last share is given. */
  readonly rotated: (RotatedKey & RotationEnd & { readonly seal: string }) | null;
}

/** The engine's ceremony whose last share replaces the root key. */
interface Ceremony {
  status(): Promise<Omit<RootTurn, 'rotated'>>;
  /** @returns whether the root key was replaced */
  give(share: string): Promise<boolean>;
}

/**
 * One share holder's turn in replacing the root key, the encryption key and the master key of a peer seal.
 *
 * @param share a recovery share or, with the Shamir seal, a new share of a rekey; null where the lab's key decrypts them
 * @param hasNewMaster whether {@link masterKeyJob} has just replaced the master key. @default false
 * @throws QuorateError `QRT-ROTATION-REFUSED`, `QRT-NO-REKEY` or `QRT-REKEY-WAITS` before any change; `QRT-WRONG-SHARE`
 */
export function rotateRootJob(share: TurnShares, hasNewMaster = false): Preparation<RootTurn> {
  return async (context, interrupted) => {
    const { access, spec } = context;
    const replaced = await interruptedRotation(access.working, interrupted);
    if (replaced) return endOfRotation(context, async () => replaced);
    const { seal, kind, pending } = await confirmedKeys(access, spec);
    await assertReady(context, seal);
    const sealSteps = seal === 'peers' && !hasNewMaster ? await masterKeySteps(context) : [];
    const { leader, ceremonies, caution } = await leaderWithoutToken(context);
    const isShamir = kind === 'unseal';
    const isRekeying = pending !== null && (await ceremonies.rekey(kind).status()).verification_nonce !== '';
    if (isShamir !== isRekeying) throw isShamir ? rekeyFirst(spec.environment) : waiting(spec.environment);
    const ceremony = isShamir ? withNewShares(context, ceremonies) : withRecoveryShares(ceremonies);
    const shares = await availableShares(access, share, isShamir ? 'pending' : 'in force');
    const giveAll = async () => {
      for (const one of shares) if (await ceremony.give(one)) return true;
      return false;
    };
    const { given, required } = await ceremony.status();
    const reason = `${leader} generates a new root key once it has ${required} of the ${isShamir ? 'new' : 'recovery'} shares${caution}`;
    if (given + shares.length < required) {
      return shareGiving<RootTurn>(shares, reason, async () => {
        await giveAll();
        return { ...(await ceremony.status()), rotated: null };
      });
    }

    const encryption = await rotateKeyJob(context, interrupted);
    const root: JobStep = {
      step: { type: 'rotate-root-key' },
      reason,
      run: async () => {
        if (!(await giveAll())) throw givenTwice();
      },
    };
    let before: SnapshotManifest | undefined;
    const first: JobStep = {
      step: { type: 'take-snapshot', verify: true },
      reason: 'the engine does not replace its root key atomically',
      run: async (ctx) => {
        await forgetRotation(access.working);
        await noteLinkedRootKey(ctx);
        before = await snapshot(ctx, 'manual', 'before the root key was rotated');
      },
    };
    const end = endOfRotation(context, async (ctx) => {
      if (!before) throw new Error('the snapshot exists once its step has run');
      return { index: before.index, ...(await encryption.conclude(ctx)) };
    });
    // A rekey stores the new unseal key under the encryption key of that moment, and never encrypts it again.
    const keySteps = isShamir ? [...encryption.steps, root] : [root, ...encryption.steps];
    return { ...end, steps: [first, ...keySteps, ...sealSteps, ...end.steps] };
  };
}

/** What follows the replacement of the keys. It needs no shares, so that it can be resumed. */
function endOfRotation(
  { access, spec }: JobContext,
  replacedIn: (ctx: Convergence) => Promise<ReplacedKeys>,
): Job<RootTurn> {
  let after: SnapshotManifest | undefined;
  return {
    steps: [
      {
        step: { type: 'await-keyring-cleanup' },
        reason: 'for two minutes the storage has the new encryption key under the old one, for the standbys',
        run: async (ctx) => await awaitUpgradeRemoved(ctx, await replacedIn(ctx)),
      },
      {
        step: { type: 'take-snapshot', verify: true },
        reason: 'it is the first one that needs the new keys',
        run: async (ctx) => {
          after = await snapshot(ctx, 'manual', 'after the root key was rotated');
          await forgetRotation(access.working);
        },
      },
    ],
    conclude: async (ctx) => {
      if (!after) throw new Error('the snapshot exists once its step has run');
      const { index, ...terms } = await replacedIn(ctx);
      const end = await rotationEnd(ctx, index, after);
      const { seal, kind, generation, threshold } = await confirmedKeys(access, spec);
      if (kind === 'unseal' && end.taken_meanwhile.length === 0) await recordRotation(access, generation);
      return { given: threshold, required: threshold, rotated: { seal, ...terms, ...end } };
    },
  };
}

/** Ends the replacement of a master key. */
export const RESEAL: JobStep = {
  step: { type: 'restart-where-needed' },
  reason: 'the next leader seals the root key with the new seal key',
  run: async (ctx) => void (await converge(ctx)),
};

/** Replaces only the master key of a peer seal. @throws QuorateError `QRT-ROTATION-REFUSED` */
export const masterKeyJob: Preparation<void> = async (context) => {
  await assertReady(context, (await confirmedKeys(context.access, context.spec)).seal);
  return { steps: await masterKeySteps(context), conclude: async () => undefined };
};

/**
 * Enters a recovery share that is not in use yet for the next {@link rotateRootJob}, unless it would be the last one. The
 * engine checks shares only when it has enough of them.
 *
 * @param isFirst discards the shares that were entered before
 */
export function enterEarlyJob(share: string, isFirst: boolean): Preparation<void> {
  return async (context) => {
    const { leader, ceremonies } = await leaderWithoutToken(context);
    return shareGiving([share], `${leader} keeps it for the rotation of the root key`, async () => {
      const { started, nonce } = await ceremonies.rekey('unseal').status();
      if (started && isFirst) await ceremonies.rekey('unseal').cancel(nonce);
      const ceremony = withRecoveryShares(ceremonies);
      const { given, required } = await ceremony.status();
      if (given + 1 < required) await ceremony.give(share);
    });
  };
}

/** Under an auto-seal, a rekey of the barrier takes recovery shares and returns nothing, whoever has started it. */
function withRecoveryShares(engine: EngineClient): Ceremony {
  const api = engine.rekey('unseal');
  return {
    status: () => api.status().then(({ progress, required }) => ({ given: progress, required })),
    give: async (share) => {
      const status = await api.status();
      const { nonce } = status.started ? status : await api.start({ secret_shares: 1, secret_threshold: 1 });
      return (await givingShares(() => api.update(share, nonce)))?.complete === true;
    },
  };
}

/** With the Shamir seal, the engine replaces the root key when the new shares of a rekey are verified. */
function withNewShares({ access }: JobContext, engine: EngineClient): Ceremony {
  const api = engine.rekey('unseal');
  return {
    status: () => api.verificationStatus().then(({ progress, t }) => ({ given: progress, required: t })),
    give: async (share) => {
      const { nonce } = await api.verificationStatus();
      if (!(await givingShares(() => api.verify(share, nonce)))?.complete) return false;
      await access.sealed.apply({ event: 'rekey-proven' });
      return true;
    },
  };
}

/** An unsealed standby that is cut off would miss the new encryption key. A sealed one reads it when it unseals. */
async function assertReady(context: JobContext, seal: string): Promise<void> {
  const planContext = await contextOnceSettled(context);
  assertLed(planContext);
  assertOneVersion(planContext);
  if (seal !== context.spec.seal.type) throw refused(context, 'a seal migration is in progress');
  const absent = planContext.voters.filter(
    (id) => !planContext.live.has(id) && nodeOf(planContext, id).report?.sealed !== true,
  );
  if (absent.length > 0) throw refused(context, `${list(absent)} would miss the new keys`);
}

/** Checks first what would stop these steps halfway. */
async function masterKeySteps(context: JobContext): Promise<readonly JobStep[]> {
  const { store, working } = context.access;
  const { fingerprint } = await readPeerSeal(store);
  await masterKey(working, fingerprint);
  const holders = new Set((await shareHolders(context.spec, working)).map(({ name }) => name));
  return [
    {
      step: { type: 'replace-master-key' },
      reason: `its shares go to ${[...holders].join(', ')}; the store keeps ${fingerprint} for older snapshots`,
      run: async (ctx) => {
        // An engine has two seal keys, so an interrupted rotation is finished first.
        await converge(ctx);
        await replaceMasterKey(ctx);
      },
    },
    RESEAL,
  ];
}

function refused({ spec: { environment } }: JobContext, why: string): QuorateError {
  return new QuorateError(
    'QRT-ROTATION-REFUSED',
    `the root key of ${environment} cannot be rotated now: ${why}`,
    `Nothing was changed. Run \`${deployCommand(environment)}\`, and this command again once the cluster is healthy.`,
  );
}

function rekeyFirst(environment: string): QuorateError {
  return new QuorateError(
    'QRT-NO-REKEY',
    'with the Shamir seal, the root key is replaced together with the shares, and no new shares are waiting',
    `Run \`quorate keys rekey ${environment}\` first. The holders then give their new shares to this command instead of \`keys verify\`.`,
  );
}

function givenTwice(): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    'the engine needs another share: this one was already entered, or the ceremony was restarted',
    'The root key was not replaced. Another share holder runs the same command.',
  );
}
