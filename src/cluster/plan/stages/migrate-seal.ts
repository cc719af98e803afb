import { compareVersions } from '../../../schema/index.js';
import { quorumOf } from '../../model/index.js';
import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, refused, type Stage, step, waitFor } from '../decision.js';
import { isProvenDead } from '../node-state.js';
import { sealBehind, sealGap, sealInForce } from '../seal-change.js';
import { moveFrom } from './leadership.js';
import { mayRestart } from './open-joined.js';

/**
 * Migrates the current members to another seal, in place and before any node joins. Standbys restart with the new seal
 * first, one at a time, and are unsealed with migration shares. Then leadership moves, and the new leader migrates the
 * storage. Members that still have the old seal follow at once: one that led again could not rely on what it reads.
 */
export const migrateSeal: Stage = (ctx) => {
  const { desired, leader, observed } = ctx;
  const before = sealInForce(ctx);
  if (leader === null || before === null) return null;
  const { custody } = observed;
  const asked = [leader, ...ctx.members].map((id) => recordOf(ctx, id).sealAsked).find((seal) => seal === before);
  if (custody.state === 'confirmed' && custody.seal !== undefined && custody.seal !== before && asked) {
    const reason = `the storage has the new seal: the shares are ${before === 'shamir' ? 'unseal' : 'recovery'} shares from now on`;
    return step('migrate-seal', { type: 'record-seal', seal: asked }, reason);
  }
  const behind = sealBehind(ctx);
  if (before !== desired.seal) return refuseMigration(ctx, before) ?? approach(ctx, before, behind);
  // If no standby can restart now, lost members are replaced first: new nodes come with the new seal.
  const next = behind.find((id) => id !== leader && mayRestart(ctx, id));
  const sealed = `the cluster is sealed by ${desired.seal}`;
  if (next !== undefined) return startNext(ctx, [next], sealed);
  // Members that are not wanted are removed first. If the leader is one of them, leadership moves then (law 6).
  if (ctx.retirees.length > 0 || !behind.includes(leader) || !mayRestart(ctx, leader)) return null;
  return moveFrom(ctx, leader, `${leader} is the leader with the previous seal, and ${sealed}`);
};

/** Why a migration is certain to be held: an upgrade is unfinished, or too few voters are left for one to restart. */
export const migrationObstacle: Stage = (ctx) => {
  const { desired, voters, wanted, observed } = ctx;
  const before = sealInForce(ctx);
  if (before === null || before === desired.seal) return null;
  const versions = versionsOf(ctx);
  if (versions.length > 1) return finishFirst(before, versions);
  const lost = voters.filter((id) => !wanted.includes(id) && isProvenDead(nodeOf(ctx, id), observed));
  if (lost.length === 0 || voters.length - lost.length > quorumOf(voters.length)) return null;
  return held(
    'QRT-RESTART-HELD',
    `No voter can restart with another seal: without ${list(lost)}, the others would not be a quorum.`,
    `First deploy with the previous seal (${before}), which replaces what is lost; then change the seal.`,
  );
};

/** Refuses migrations that cannot work, before anything is changed. */
function refuseMigration(ctx: PlanContext, before: string): Decision | null {
  const { desired } = ctx;
  const { seal, formerSeal, environment } = desired;
  if (before !== 'shamir' && seal !== 'shamir') {
    return refused(
      'QRT-SEAL-ROUTE',
      `The cluster is sealed by ${before}, and the stack asks for ${seal}: a migration has to start or end with shamir.`,
      `Migrate through Shamir in two deploys: Seal.shamir().after(…) first, then ${seal}.`,
    );
  }
  if (before !== 'shamir' && formerSeal !== before) {
    return refused(
      'QRT-SEAL-FORMER',
      `The cluster is sealed by ${before}, and cannot migrate from it: the stack no longer specifies that seal.`,
      `Keep it in the stack until the migration is over and no older snapshot is needed: \`seal: Seal.shamir().after(…)\`, with the seal of ${environment} as it was.`,
    );
  }
  return null;
}

function approach(ctx: PlanContext, before: string, behind: readonly string[]): Decision {
  const { desired, leader, voters, opState } = ctx;
  const migration = `${before} to ${desired.seal}`;
  const versions = versionsOf(ctx);
  if (versions.length > 1) return finishFirst(before, versions);
  if (opState.snapshotFor !== migration) {
    return step('migrate-seal', { type: 'snapshot', rollout: migration }, `it allows a rollback to ${before}`);
  }
  const followers = behind.filter((id) => id !== leader);
  if (followers.length > 0 || voters.length === 1) return startNext(ctx, behind, sealGap(ctx, before));
  if (leader === null || !mayRestart(ctx, leader)) return awaitOthers(ctx, leader === null ? [] : [leader]);
  return moveFrom(ctx, leader, `every other voter starts with ${desired.seal}; ${sealGap(ctx, before)}`);
}

/** Holds the migration during an upgrade: the next leader would also decide which version stays. */
function finishFirst(before: string, versions: readonly string[]): Decision {
  return held(
    'QRT-SEAL-ROLLOUT',
    `The members run ${list(versions)}: an upgrade is in progress, and to change the seal leadership has to move.`,
    `Deploy with the previous seal (${before}) until the upgrade is over, or quorate rollback; then change the seal.`,
  );
}

function versionsOf(ctx: PlanContext): readonly string[] {
  const versions = [...ctx.members].map((id) => nodeOf(ctx, id).report?.version ?? null);
  return [...new Set(versions.filter((version) => version !== null))].toSorted(compareVersions);
}

/** Restarts the next node with the new seal: standbys before the leader, one at a time. */
function startNext(ctx: PlanContext, behind: readonly string[], why: string): Decision {
  const { leader, desired } = ctx;
  const node = behind.find((id) => id !== leader) ?? behind[0] ?? '';
  const { report, configuration } = nodeOf(ctx, node);
  const from = report?.sealType ?? '';
  // The configuration of a node that is to be removed is not compared with the desired one.
  const isCurrent = configuration === 'current' && desired.nodes.some(({ id }) => id === node);
  if (isCurrent && from !== desired.seal) return stays(ctx, node, from);
  // No client uses the cluster yet while it is being initialized.
  if (!ctx.bootstrapping && !mayRestart(ctx, node)) return awaitOthers(ctx, [node]);
  const state = from === desired.seal ? `runs with ${from} since before the storage was moved` : `is sealed by ${from}`;
  return step('migrate-seal', { type: 'migrate-seal', node, from, to: desired.seal }, `${node} ${state}; ${why}`);
}

/** The node was started with the new seal and still reports the old one: another restart would not help. */
function stays({ desired }: PlanContext, node: string, from: string): Decision {
  return held(
    'QRT-RESTART-HELD',
    `${node} was started with the seal ${desired.seal} and reports ${from}.`,
    `Check \`quorate logs ${desired.environment} ${node}\`, or replace the machine, then deploy again.`,
  );
}

function awaitOthers(ctx: PlanContext, nodes: readonly string[]): Decision {
  const { voters } = ctx;
  const heldBack = () =>
    held(
      'QRT-RESTART-HELD',
      `${list(nodes)} cannot start with another seal: the other voters are not all live and in sync.`,
      'Bring the other voters back (quorate status lists them), then deploy again: the migration continues. If one is lost permanently, first deploy with the previous seal, which replaces it.',
    );
  // Waiting does not help two voters: neither can ever restart, and no other node joins before the migration is over.
  if (voters.length === 2) return heldBack();
  return waitFor(ctx, {
    phase: 'migrate-seal',
    until: 'sync',
    nodes: voters.filter((id) => !nodes.includes(id)),
    reason: `${list(nodes)} can start with another seal once the others are live and in sync`,
    late: heldBack,
  });
}
