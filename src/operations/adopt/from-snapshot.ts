import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import {
  type ClusterSpec,
  ExternalCheck,
  externalLines,
  type JobContext,
  joiningProblem,
  membersOf,
  OpStateStore,
  problemError,
  readPlanContext,
  resumePeerSeal,
  runtimeConfigurationOf,
} from '../../cluster/index.js';
import { type EntryIn, findMasterKey, type MasterKey, masterKey } from '../../custody/index.js';
import { waitUntil } from '../../lib/index.js';
import {
  destroyCommand,
  hasCode,
  isRemoved,
  OUTSIDE,
  QuorateError,
  type SnapshotManifest,
  sealKeyOf,
} from '../../schema/index.js';
import { withShamirSeal } from '../../snapshots/index.js';
import { newOperationId, who } from '../../state/index.js';
import { takeOver } from '../failover/take-over.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { joinRemaining } from '../job/join-remaining.js';
import { discardThrowaway, throwawayOn } from '../restore/throwaway.js';
import { restoreAlone } from '../restore/total-loss.js';
import { archivedKeysOf, labSharesOf } from './archived-keys.js';
import { hasAdopted, keepKeys, messagesOf } from './keys.js';
import type { RunContext } from './members.js';
import { readSnapshotFile, type SnapshotFile } from './snapshot-file.js';

/** The result of adopting a cluster that Quorate did not create. */
export interface Adopted {
  readonly cluster_id: string;
  readonly leader: string | null;
  readonly voters: readonly string[];
  /** Milliseconds from the start of the command until every voter was verified. */
  readonly took_ms: number;
}

/** The shares that people have to give for a snapshot. */
export interface WantedShares {
  /** How many unseal shares, or with an auto-seal recovery shares. */
  readonly threshold: number;
  /** The master key of its peer seal, whose shares are needed too unless the store has it; null with another seal. */
  readonly peers: { readonly fingerprint: string; readonly isInStore: boolean } | null;
}

/** What they gave. It stays in the memory of this process, except that the master key is stored. */
export interface GivenShares {
  readonly shares: readonly string[];
  readonly master?: MasterKey | undefined;
}

type Ask = (wanted: WantedShares) => Promise<GivenShares>;

/**
 * Restores a snapshot file into new machines that are still empty. The cluster may be one that Quorate did not create,
 * one whose store is lost, or one that was destroyed. Restores the snapshot into one machine, unseals it with the
 * cluster's own shares or its auto-seal's key, sets up the logins of this environment's operators, and lets the other
 * nodes join. The original cluster is neither contacted nor changed. A later run continues an interrupted one.
 *
 * @param path snapshot that Quorate or `operator raft snapshot save` wrote
 * @param ask asks people for shares, before anything is changed
 * @param known the shares, if the caller has them. @default they are asked for
 * @throws QuorateError `QRT-ADOPT`, `QRT-SNAPSHOT-BROKEN` or `QRT-WRONG-SHARE`
 */
export function adoptJob(path: string, ask: Ask, known: readonly string[] = []): Preparation<Adopted> {
  return async (context): Promise<Job<Adopted>> => {
    const file = await readSnapshotFile(path, context.spec);
    const began = performance.now();
    const conclude = async (ctx: RunContext): Promise<Adopted> => {
      const { observed, leader, voters } = await readPlanContext(ctx);
      const took_ms = Math.round(performance.now() - began);
      const external = await new ExternalCheck(ctx, { id: '', taken: 'the snapshot' }).withoutComparison();
      for (const line of externalLines(external)) ctx.progress(line);
      return { cluster_id: observed.cluster?.clusterId ?? '', leader, voters, took_ms };
    };
    if (await hasAdopted(context)) {
      await assertSameFile(context, file);
      return { steps: [joinRemaining], conclude };
    }
    await assertWaits(context);
    const [firstNode = ''] = (await readPlanContext(context)).wanted;
    const isThere = (await throwawayOn(context, firstNode)) === null && (await hasData(context, firstNode));
    if (isThere) await assertSameFile(context, file);
    const archived = await archivedKeysOf(context.access, file);
    const shares = archived && (await labSharesOf(context.access, archived));
    const adoption: Adoption = { file, firstNode, archived, given: { shares: shares ?? known } };
    const steps = [
      ...(await askSteps(context, adoption, ask)),
      ...(isThere ? [] : restoreSteps(adoption, context.spec)),
      openStep(adoption),
      joinStep(adoption),
    ];
    return { steps, conclude };
  };
}

/** What the steps of one run share. */
interface Adoption {
  readonly file: SnapshotFile;
  /** The node that gets the snapshot. */
  readonly firstNode: string;
  /** The keys that the store archived when the snapshot's cluster was destroyed. */
  readonly archived: EntryIn<'confirmed'> | null;
  given: GivenShares;
  /** The file's copy among the environment's snapshots, once this run has made it. */
  copy?: SnapshotManifest;
}

/** No step when the store has all that is needed, as in a lab that was destroyed. */
async function askSteps({ access, spec }: JobContext, adoption: Adoption, ask: Ask): Promise<JobStep[]> {
  const { file, archived, given } = adoption;
  const { threshold, shares: all } = file.seal;
  const fingerprint = file.peers?.fingerprint;
  const peers = fingerprint ? { fingerprint, isInStore: !!(await findMasterKey(access.working, fingerprint)) } : null;
  const needsKey = peers?.isInStore === false;
  if (given.shares.length > 0 && !needsKey) return [];
  const reason = [
    'the shares that were valid when the snapshot was taken',
    ...(needsKey ? [`also the seal shares of key ${fingerprint}, which is not in the store`] : []),
    ...(archived
      ? [
          `\`quorate adopt ${spec.environment} --snapshot FILE --export-shares DIR\` writes the archived ones for their holders`,
        ]
      : []),
  ].join('; ');
  const run = async () => {
    adoption.given = await ask({ threshold, peers });
  };
  return [{ step: { type: 'ask-for-shares', threshold, of: all }, reason, run }];
}

function restoreSteps(adoption: Adoption, spec: ClusterSpec): JobStep[] {
  const { file, firstNode } = adoption;
  return [
    {
      step: { type: 'take-in-snapshot', file: basename(file.path), environment: spec.environment },
      reason: `it is intact and ends at index ${file.index}${file.record ? '; with its recovery record, it needs no former seal' : ''}`,
      run: async (ctx) => void (await copyOf(ctx, adoption)),
    },
    {
      step: { type: 'restore-into', snapshot: null, node: firstNode },
      reason: 'one empty node gets it; the original cluster is neither contacted nor changed',
      run: async (ctx) => {
        await discardLeftover(ctx, firstNode);
        if (file.peers) {
          const master = adoption.given.master ?? (await masterKey(ctx.access.working, file.peers.fingerprint));
          await resumePeerSeal(ctx, master, file.peers);
        }
        await restoreAlone(ctx, firstNode, await copyOf(ctx, adoption), [], null).catch(async (error: unknown) => {
          if (!hasCode(error, 'QRT-SNAPSHOT-OTHER-SEAL')) throw error;
          await discardLeftover(ctx, firstNode);
          throw otherKey(spec, error);
        });
      },
    },
  ];
}

/** Wipes the throwaway cluster that an unfinished restore left on the node, if there is one. */
async function discardLeftover(ctx: RunContext, node: string): Promise<void> {
  const operation = await throwawayOn(ctx, node);
  if (operation !== null) await discardThrowaway(ctx, node, operation);
}

function openStep(adoption: Adoption): JobStep {
  const { file, firstNode, archived } = adoption;
  const { threshold, shares: all, type } = file.seal;
  const unseals = type === 'shamir';
  return {
    step: { type: 'open-with-shares', threshold, of: all, recovery: !unseals },
    reason: `they ${unseals ? 'unseal it and ' : ''}generate a root token, which sets up the logins of this environment and is revoked at once`,
    run: async (ctx) => {
      const { shares } = adoption.given;
      for (let left = RESTORES; ; left -= 1) {
        try {
          if (!unseals) await opensItself(ctx, firstNode);
          await takeOver(ctx, firstNode, shares, 'adopt');
          break;
        } catch (error) {
          if (hasCode(error, 'QRT-WRONG-SHARE', 'QRT-SHARE-NEEDED')) throw await rejected(ctx, adoption, error);
          if (left === 0 || !(await takesItselfForRemoved(ctx, firstNode))) throw error;
        }
        ctx.progress(`the original cluster rejected ${firstNode}; wiping it and trying again`);
        await (await ctx.access.platform.agent(firstNode)).wipe();
        await restoreAlone(ctx, firstNode, await copyOf(ctx, adoption), [], null);
      }
      const messages = await messagesOf(ctx, shares);
      await keepKeys(ctx, firstNode, { ...file.seal, generation: file.shares, messages, archived });
    },
  };
}

/** Undoes this run's restore, so that the next run may bring other shares or another snapshot. */
async function rejected(
  { access }: RunContext,
  { file, firstNode, copy }: Adoption,
  cause: unknown,
): Promise<QuorateError> {
  if (copy) {
    await (await access.platform.agent(firstNode)).wipe();
    await access.snapshots.remove(copy.id);
  }
  const kind = file.seal.type === 'shamir' && !file.record ? 'unseal' : 'recovery';
  return new QuorateError(
    'QRT-WRONG-SHARE',
    `the ${kind} shares do not open ${basename(file.path)}: one is wrong, was given twice, belongs to another cluster, or is from before or after a rekey`,
    `Run the same command again with ${file.seal.threshold} different ${kind} shares that were valid when the snapshot was taken. Nothing was lost.`,
    { cause },
  );
}

/** Where people hold Shamir shares, the joining nodes are unsealed with those that were given for this run. */
function joinStep(adoption: Adoption): JobStep {
  const run = async (ctx: RunContext): Promise<void> => {
    try {
      await joinRemaining.run(ctx);
    } catch (error) {
      if (!hasCode(error, 'QRT-UNSEAL-NEEDED') || !(await unsealWaiting(ctx, adoption.given.shares))) throw error;
      await run(ctx);
    }
  };
  return { ...joinRemaining, run };
}

/** @returns whether a node was unsealed */
async function unsealWaiting(ctx: RunContext, shares: readonly string[]): Promise<boolean> {
  let isAnyOpen = false;
  for (const { machine_id: node } of membersOf(ctx.spec)) {
    const agent = await ctx.access.platform.agent(node);
    const { sealed, initialized } = (await agent.status()).engine;
    if (sealed !== true || initialized === false) continue;
    for (const key of shares) await agent.unseal({ key });
    if (await opensItself(ctx, node)) isAnyOpen = true;
  }
  return isAnyOpen;
}

/**
 * How often a node is restored once more. It knows the addresses of the original from the snapshot; when it reaches that
 * before it leads by itself, Vault has it take itself for removed, permanently.
 */
const RESTORES = 3;

async function takesItselfForRemoved({ access }: RunContext, node: string): Promise<boolean> {
  return isRemoved((await (await access.platform.agent(node)).status()).engine);
}

/** Refuses to report success for this file when an earlier run has restored another one. */
async function assertSameFile({ access, spec: { environment } }: JobContext, file: SnapshotFile): Promise<void> {
  const earlier = (await access.snapshots.list()).find(({ reason }) => reason.startsWith(FROM_OUTSIDE));
  if (earlier === undefined || earlier.sha256 === file.sha256) return;
  if (file.record && earlier.index === file.index && earlier.term === file.term) return;
  throw new QuorateError(
    'QRT-ADOPT',
    `${environment} already has the data of another snapshot, ${earlier.reason.slice(FROM_OUTSIDE.length)}`,
    `To continue with that one, specify ${access.snapshots.archiveOf(earlier.id)}. To discard its data and start again: \`${destroyCommand(environment)}\`, then deploy. Nothing was changed.`,
  );
}

/** The engine tries its key on a snapshot before it replaces anything. */
function otherKey(spec: ClusterSpec, cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    `the cluster of this snapshot is sealed with a different key than ${sealKeyOf(runtimeConfigurationOf(spec).seal, '').key}, which the stack specifies`,
    spec.seal.type === 'static'
      ? 'Destroy these machines, which are still empty, and deploy again with the keyId and the file working/keys/seal of the original (docs/guides/restore.md, "What you must keep").'
      : 'Specify its key as the seal of the stack, deploy, and run the same command again. The machines are empty as before.',
    { cause },
  );
}

/**
 * Refuses unless the machines wait for a cluster from outside, and for no particular one yet.
 *
 * @throws QuorateError `QRT-ADOPT`, or `QRT-JOINING` while they join a running one
 */
export async function assertWaits({ access, spec: { environment, standby_of } }: JobContext): Promise<void> {
  const own = await access.sealed.read();
  const cluster = own?.state === 'confirmed' ? own.cluster_id : null;
  const { joining } = await new OpStateStore(access.store).read();
  if (joining !== null) throw problemError(joiningProblem(joining, environment));
  if (standby_of === OUTSIDE && cluster === null) return;
  throw new QuorateError(
    'QRT-ADOPT',
    cluster === null
      ? `the machines of ${environment} are not standby machines for an external cluster`
      : `${environment} already has a cluster, ${cluster}`,
    `Deploy a new environment whose stack has standbyOf: '${OUTSIDE}': its machines stay empty. Nothing was changed.`,
  );
}

const OPEN_MS = 60_000;

/** Waits for a node that has its key to finish unsealing. @returns whether it did; the next step reports why not */
async function opensItself({ access, signal }: RunContext, node: string): Promise<boolean> {
  const agent = await access.platform.agent(node);
  const isOpen = async () => ((await agent.status()).engine.sealed === false ? true : undefined);
  return (await waitUntil(isOpen, { deadlineMs: OPEN_MS, intervalMs: 200, signal })) === true;
}

async function hasData(context: JobContext, node: string): Promise<boolean> {
  const { observed } = await readPlanContext(context);
  return observed.nodes.find(({ id }) => id === node)?.report?.hasData === true;
}

const FROM_OUTSIDE = 'brought from outside: ';

/**
 * Copies the file to the environment's snapshots, once in a run. The cluster's id can only be read after unsealing, so
 * the copy has a unique placeholder for it.
 */
async function copyOf({ access, spec }: RunContext, adoption: Adoption): Promise<SnapshotManifest> {
  const { path, seal, record } = adoption.file;
  const cluster_id = newOperationId('outside');
  adoption.copy ??= await access.snapshots.keep(record ? await withShamirSeal(path, record) : createReadStream(path), {
    cluster_id,
    engine: spec.engine,
    seal: sealKeyOf(seal.type === 'shamir' ? { type: seal.type } : runtimeConfigurationOf(spec).seal, cluster_id),
    taken_by: who(),
    kind: 'manual',
    reason: `${FROM_OUTSIDE}${basename(path)}`,
  });
  return adoption.copy;
}
