import { EngineError, engineCapabilities, HUNG_MS } from '../../engine/index.js';
import { deployCommand, QuorateError, type SnapshotManifest } from '../../schema/index.js';
import { assertLed, contextOnceSettled, readPlanContext } from '../observe/plan-context.js';
import { list, type PlanContext } from '../plan/context.js';
import { desiredOf } from '../spec/desired.js';
import { addressOf, type StepContext } from '../steps/context.js';
import { correctSettings } from '../steps/keep-settings.js';
import { writeRoles } from '../steps/secure.js';
import { unseal } from '../steps/unseal.js';
import { awaitReplaced, RESTORED_MS } from './await-replaced.js';
import { awaitFollowing, awaitServing, verifyEveryVoter } from './await-serving.js';
import type { ChosenSnapshot } from './choose-snapshot.js';
import { giveKeyOfSnapshot } from './peer-keys.js';
import { sendAhead, upload } from './upload.js';

/**
 * Restores a verified snapshot of this cluster. Waits until every voter that was live serves again, which a write
 * through each of them proves, and is healthy for its leader. Takes no safety snapshot: the caller has one.
 *
 * @returns milliseconds from the request until every voter was verified
 * @throws QuorateError `QRT-SNAPSHOT-OTHER-SEAL` when the engine cannot open the snapshot; nothing was changed then.
 * `QRT-UNSEAL-NEEDED` when people have to unseal nodes, with the snapshot's shares or the current ones.
 */
export async function restoreSnapshot(ctx: StepContext, { manifest, former }: ChosenSnapshot): Promise<number> {
  const before = await contextOnceSettled(ctx);
  const live = before.voters.filter((voter) => before.live.has(voter));
  const open = openVoters(before);
  const begun = performance.now();
  const isSealedByThem = former !== null && manifest.seal.type === 'shamir';
  assertLed(before);
  const isMixed = await giveKeyOfSnapshot(ctx, manifest, { live });
  // Restarts for the key of a peer seal have moved leadership.
  const leader = assertLed(manifest.seal.type === 'peers' ? await contextOnceSettled(ctx) : before);
  await putBack(ctx, leader, manifest, { force: isSealedByThem || isMixed });
  if (isSealedByThem) await closeForThem(ctx, open);
  if (former !== null) await ctx.access.sealed.apply({ event: 'back-in-force', generation: former.generation });
  if (isSealedByThem) await openWithThem(ctx, open, manifest);
  await awaitFollowing(ctx, live);
  if (!isSealedByThem) await refreshStandbys(ctx, live, open);
  await renewLogins(ctx);
  // Members that are newer than the snapshot need roles to renew their certificates, which the snapshot does not have.
  await correctSettings(ctx);
  await verifyEveryVoter(ctx, live);
  const recovered = performance.now() - begun;
  await awaitServing(ctx, live);
  return recovered;
}

/** Voters that have data in memory, whether or not the leader finds them healthy: it learns of that only seconds later. */
function openVoters({ observed, voters }: PlanContext): string[] {
  return observed.nodes.filter(({ id, report }) => voters.includes(id) && report?.sealed === false).map(({ id }) => id);
}

/**
 * Restarts every engine after a restore that needs earlier shares. An engine would continue with the key from the shares
 * that unsealed it, although the storage now needs others: neither could open what it writes from then on.
 */
async function closeForThem({ access: { platform } }: StepContext, nodes: readonly string[]): Promise<void> {
  for (const node of nodes) await (await platform.agent(node)).restart();
}

async function openWithThem(ctx: StepContext, nodes: readonly string[], { id }: SnapshotManifest): Promise<void> {
  const { environment, unattendedUnseal } = desiredOf(ctx.spec);
  if (!unattendedUnseal) {
    throw new QuorateError(
      'QRT-UNSEAL-NEEDED',
      `snapshot ${id} is restored, and every node is sealed: it needs the shares that people held when it was taken`,
      `Let each holder of those shares run: quorate unseal ${environment}; then ${deployCommand(environment)}.`,
    );
  }
  for (const node of nodes) await unseal(ctx, node);
}

/**
 * Writes the certificate roles again, because the restored ones are those of the snapshot. This also helps where
 * somebody logged in while the storage was being replaced: Vault 1.19 then remembers that there is no role.
 */
async function renewLogins(ctx: StepContext): Promise<void> {
  const leader = assertLed(await readPlanContext(ctx));
  await writeRoles(ctx, await ctx.access.logins.as('configure', await addressOf(ctx, leader)));
}

/**
 * Uploads the snapshot to the active node, and returns once it has replaced the storage.
 *
 * @param force set when the shares in use cannot open the snapshot, but the shares that can are known
 * @param hungMs the engine is restarted after it was silent for this long
 */
export async function putBack(
  context: StepContext,
  leader: string,
  manifest: SnapshotManifest,
  { force, hungMs = HUNG_MS }: { readonly force: boolean; readonly hungMs?: number },
): Promise<void> {
  const { access, signal } = context;
  // Before the login: the end of the restore shows in a token that is unknown then, so it must not expire on the way.
  const agent = await sendAhead(context, leader, manifest);
  const engine = await access.logins.as('restore', await addressOf(context, leader));
  await upload(context, manifest, { engine, agent, force, hungMs });
  // With the Shamir seal, an engine seals itself over a snapshot whose encryption key it does not have.
  const maySeal = force && manifest.seal.type === 'shamir';
  const outcome = await awaitReplaced(
    async (request) =>
      (await isDenied(engine.token.lookupSelf(request))) || (maySeal && (await engine.sealStatus(request)).sealed),
    hungMs,
    signal,
  );
  access.logins.forget();
  if (outcome === 'replaced') return;
  if (outcome === 'hung') throw await wokenUp(context, leader, hungMs);
  throw new QuorateError(
    'QRT-NOT-REACHED',
    `the engine accepted the snapshot, but still serves the old data after ${RESTORED_MS / 60_000} min`,
    `Check \`quorate logs ${context.spec.environment} ${leader}\`; the restore can be run again.`,
  );
}

/** The engine denies a token that is newer than the snapshot once the storage has been replaced. */
async function isDenied(lookup: Promise<unknown>): Promise<boolean> {
  try {
    await lookup;
    return false;
  } catch (error) {
    if (error instanceof EngineError) return error.status === 403;
    throw error;
  }
}

/** Restarts an engine that has locked itself up, as it can when it gives up leadership to load the snapshot. */
async function wokenUp({ access }: StepContext, leader: string, silentMs: number): Promise<QuorateError> {
  await (await access.platform.agent(leader)).restart();
  return new QuorateError(
    'QRT-NOT-REACHED',
    `${leader} accepted the snapshot and then did not answer for ${silentMs / 1000} s: its engine was started again`,
    'Run the restore again; the safety snapshot of this one is kept.',
  );
}

/**
 * Restarts standbys that still have the data from before the restore in memory: one at a time, so that the cluster goes
 * on serving, or all at once if only people can unseal them.
 *
 * @throws QuorateError `QRT-UNSEAL-NEEDED` when people have to unseal them
 */
async function refreshStandbys(ctx: StepContext, live: readonly string[], open: readonly string[]): Promise<void> {
  if (!engineCapabilities(ctx.spec.engine).restartStandbysAfterRestore) return;
  const leader = await awaitServing(ctx, live);
  const { environment, seal, unattendedUnseal } = desiredOf(ctx.spec);
  const standbys = open.filter((id) => id !== leader);
  const isWithPeople = seal === 'shamir' && !unattendedUnseal;
  for (const standby of standbys) {
    await (await ctx.access.platform.agent(standby)).restart();
    if (isWithPeople) continue;
    if (seal === 'shamir') await unseal(ctx, standby);
    await awaitServing(ctx, live);
  }
  if (isWithPeople && standbys.length > 0) throw peopleNeeded(environment, standbys);
}

function peopleNeeded(environment: string, standbys: readonly string[]): QuorateError {
  return new QuorateError(
    'QRT-UNSEAL-NEEDED',
    `the snapshot is restored; ${list(standbys)} had old data in memory and were restarted, and people hold their shares`,
    `Let each share holder run: quorate unseal ${environment}; then ${deployCommand(environment)}.`,
  );
}
