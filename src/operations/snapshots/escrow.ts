import { createReadStream } from 'node:fs';
import {
  activeAddress,
  agentAt,
  assertLed,
  availableShares,
  type ClusterAccess,
  type ClusterSpec,
  confirmedKeys,
  contextOnceLed,
  type StepContext,
  snapshot,
} from '../../cluster/index.js';
import { findKey, masterKey } from '../../custody/index.js';
import {
  needsKeyService,
  onCode,
  QuorateError,
  type RecoveryRecord,
  type SnapshotManifest,
  sealKeyOf,
} from '../../schema/index.js';
import { digestOfKeys, opensKeyring, readArchive, withRecord, withShamirSeal } from '../../snapshots/index.js';
import { who } from '../../state/index.js';
import { readSealedSnapshot, recordWithKey } from '../backup/verify-shares.js';
import { type Job, type JobStep, jobEndingWith, type Preparation } from '../job/job.js';
import { STATIC_KEYS } from '../kits/extract.js';

/**
 * Takes a snapshot that shares alone open, for the day on which the cluster's auto-seal is gone permanently. It is a new
 * snapshot, rewritten with a recovery record to have the Shamir seal: the recovery shares in use are its unseal shares.
 *
 * @param ask asks people for as many shares as are needed; they stay in the memory of this process
 * @throws QuorateError `QRT-ESCROW-NEEDLESS`, `QRT-REKEY-WAITS` or `QRT-WRONG-SHARE`; nothing is in escrow then
 */
export function escrowJob(ask: (threshold: number) => Promise<readonly string[]>): Preparation<SnapshotManifest> {
  return async (context): Promise<Job<SnapshotManifest>> => {
    const { access, spec } = context;
    const { seal, shares: all, threshold, pending } = await confirmedKeys(access, spec);
    if (seal === 'shamir') throw needless(spec);
    if (pending) throw duringRekey(spec);
    assertLed(await contextOnceLed(context));
    if (spec.seal.type === 'shamir') throw needless(spec);
    let shares = await sharesOfLab(access);
    let source: SnapshotManifest | undefined;
    const asking: JobStep = {
      step: { type: 'ask-for-shares', threshold, of: all },
      reason: 'they will unseal the escrow snapshot; until then they stay in the memory of this process',
      run: async () => {
        shares = await ask(threshold);
      },
    };
    const taking: JobStep = {
      step: { type: 'take-snapshot', verify: false },
      reason: "the escrow snapshot needs the cluster's current data",
      run: async (ctx) => {
        source = await snapshot(ctx, 'manual', 'for one in escrow');
      },
    };
    const resealing = {
      step: { type: 'reseal-copy' } as const,
      reason: `the key shares alone unseal that snapshot, even if ${seal} is lost; the cluster is not changed`,
      run: async (ctx: StepContext) => {
        if (!source || !shares) throw new Error('shares and a snapshot are there once the steps before have run');
        return await movedToShamir(ctx, source, shares);
      },
    };
    return jobEndingWith(resealing, shares === null ? [asking, taking] : [taking]);
  };
}

/** The rekey may have replaced the root key already, and the former shares would open a snapshot with the new one. */
function duringRekey({ environment }: ClusterSpec): QuorateError {
  return new QuorateError(
    'QRT-REKEY-WAITS',
    'new shares wait for their verification, and the former ones would open this snapshot',
    `Each new holder runs \`quorate keys verify ${environment}\`. Then run this command again.`,
  );
}

/** The shares of a lab; null where people hold them. */
async function sharesOfLab(access: ClusterAccess): Promise<readonly string[] | null> {
  return await availableShares(access, null).catch(onCode(null, 'QRT-SHARE-NEEDED'));
}

async function movedToShamir(ctx: StepContext, source: SnapshotManifest, shares: readonly string[]) {
  const { id, cluster_id, engine, seal } = source;
  const { snapshots } = ctx.access;
  const path = snapshots.archiveOf(id);
  const { keys } = await readArchive(createReadStream(path));
  const record = needsKeyService(seal.type)
    ? (source.recovery_record ?? (await recordFromLeader(ctx, digestOfKeys(keys))))
    : await recordFromStore(ctx.access, path);
  const { key } = await findKey(shares, (candidate) => opensKeyring(withRecord(keys, record), candidate));
  if (!key) throw wrongShares();
  return await snapshots.keep(await withShamirSeal(path, record, key), {
    cluster_id,
    engine,
    seal: sealKeyOf({ type: 'shamir' }, cluster_id),
    taken_by: who(),
    kind: 'escrow',
    reason: `${id} without ${seal.type}`,
  });
}

async function recordFromLeader(ctx: StepContext, sealedKeys: string): Promise<RecoveryRecord> {
  const agent = await agentAt(ctx.access.platform, await activeAddress(ctx));
  const record = await agent?.recoveryRecord(sealedKeys, ctx.signal, { for_escrow: true });
  if (!record) throw new Error('the leader is a node of this environment, whose agent sends a record or an error');
  return record;
}

/** The store has the keys of a peer seal and of a static seal. */
async function recordFromStore({ store, working }: ClusterAccess, path: string): Promise<RecoveryRecord> {
  const sealed = await readSealedSnapshot(path, Buffer.from((await store.get(STATIC_KEYS))?.body ?? []));
  return recordWithKey(sealed, sealed.fingerprint === null ? undefined : await masterKey(working, sealed.fingerprint));
}

function wrongShares(): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    'at least one share is wrong, or was given twice',
    'Run the command again with different recovery shares that are in use. Nothing is in escrow.',
  );
}

function needless({ environment }: ClusterSpec): QuorateError {
  return new QuorateError(
    'QRT-ESCROW-NEEDLESS',
    `${environment} has the Shamir seal, or is moving to it: its ordinary snapshots are unsealed by the key shares alone`,
    `No escrow snapshot is needed: \`quorate snapshot take ${environment}\` after the last deploy has succeeded, and \`quorate snapshot pull\` to copy it elsewhere.`,
  );
}
