import {
  assertLed,
  availableShares,
  type ClusterAccess,
  type ClusterSpec,
  confirmedKeys,
  contextOnceLed,
  runtimeConfigurationOf,
  SNAPSHOT_MS,
  type StepContext,
  snapshot,
  untilIntact,
} from '../../cluster/index.js';
import type { EngineClient } from '../../engine/index.js';
import type { Environment } from '../../environment/index.js';
import { assertUsable, ClusterCopy } from '../../sandbox/index.js';
import { onCode, QuorateError, type SnapshotManifest, sealKeyOf } from '../../schema/index.js';
import { who } from '../../state/index.js';
import { type Job, type JobStep, jobEndingWith, type Preparation } from '../job/job.js';

/**
 * Takes a snapshot that shares alone open, for the day on which the cluster's auto-seal is gone permanently. It is taken
 * from an isolated copy of the cluster's present data that has moved to the Shamir seal: the recovery shares in use are
 * its unseal shares. The cluster itself is not touched.
 *
 * @param ask asks people for as many shares as are needed; they stay in the memory of this process
 * @throws QuorateError `QRT-ESCROW-NEEDLESS`, `QRT-REKEY-WAITS`, `QRT-FENCE` or `QRT-WRONG-SHARE`; nothing is in escrow then
 */
export function escrowJob(
  environment: Environment,
  ask: (threshold: number) => Promise<readonly string[]>,
): Preparation<SnapshotManifest> {
  return async (context): Promise<Job<SnapshotManifest>> => {
    const { access, spec } = context;
    const { seal, shares: all, threshold, pending } = await confirmedKeys(access, spec);
    if (seal === 'shamir') throw needless(spec);
    if (pending) throw duringRekey(spec);
    assertLed(await contextOnceLed(context));
    if (spec.seal.type === 'shamir') throw needless(spec);
    assertUsable(runtimeConfigurationOf(spec).seal);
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
        return await movedToShamir(ctx, environment, source, shares);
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

async function movedToShamir(
  ctx: StepContext,
  environment: Environment,
  source: SnapshotManifest,
  shares: readonly string[],
): Promise<SnapshotManifest> {
  const copy = await ClusterCopy.restore(ctx, environment, { manifest: source, shares: [] });
  try {
    await copy.moveToShamir(shares);
    return await copy.as('operator', (engine) => untilIntact(ctx, () => keep(ctx, engine, source)));
  } finally {
    await copy.close();
  }
}

async function keep(
  { access, spec, signal }: StepContext,
  engine: EngineClient,
  { id, cluster_id, seal }: SnapshotManifest,
): Promise<SnapshotManifest> {
  const { version } = await engine.sealStatus();
  const archive = await engine.raft.snapshot({ deadlineMs: SNAPSHOT_MS, signal });
  return await access.snapshots.keep(archive, {
    cluster_id,
    engine: { name: spec.engine.name, version },
    seal: sealKeyOf({ type: 'shamir' }, cluster_id),
    taken_by: who(),
    kind: 'escrow',
    reason: `${id} without ${seal.type}`,
  });
}

function needless({ environment }: ClusterSpec): QuorateError {
  return new QuorateError(
    'QRT-ESCROW-NEEDLESS',
    `${environment} has the Shamir seal, or is moving to it: its ordinary snapshots are unsealed by the key shares alone`,
    `No escrow snapshot is needed: \`quorate snapshot take ${environment}\` after the last deploy has succeeded, and \`quorate snapshot pull\` to copy it elsewhere.`,
  );
}
