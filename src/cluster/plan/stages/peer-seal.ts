import { list, nodeOf, type PlanContext, verb } from '../context.js';
import { type Stage, step } from '../decision.js';

/** Gives the keys of a peer seal to nodes that are new, have lost them with their power, or have missed a change. */
export const giveSealKey: Stage = ({ observed: { peerSeal, nodes }, wanted }) => {
  if (peerSeal === undefined) return null;
  const lacking = nodes
    .filter(({ id, report }) => {
      if (report?.keyRevision === undefined) return false;
      return peerSeal.members.includes(id) ? report.keyRevision !== peerSeal.revision : wanted.includes(id);
    })
    .map(({ id }) => id);
  if (lacking.length === 0) return null;
  const reason = `${list(lacking)} ${verb(lacking, 'does', 'do')} not have the current keys of the seal in memory`;
  return step('unseal', { type: 'give-seal-key', nodes: lacking }, reason);
};

/**
 * Whether a node that has the key of a peer seal answers, will be wiped by Terraform, and shares its server with a member
 * that stays. That server would get the next key too, so a rotation would take nothing from it.
 */
export function isReplacedInPlace(ctx: PlanContext, id: string): boolean {
  const { observed, wanted, members, live, rollingBack, opState } = ctx;
  const { host, known, report } = nodeOf(ctx, id);
  if (observed.peerSeal === undefined || host === undefined || rollingBack) return false;
  if (!known || report === null || opState.declaredLost.includes(id)) return false;
  return wanted.some((other) => members.has(other) && live.has(other) && nodeOf(ctx, other).host === host);
}

/**
 * Rotates the key of a peer seal once a node that had it is out. The restarts that follow make a leader seal the storage
 * again. An engine has two keys, so the rotation before has to be finished on every member.
 */
export const rotateSealKey: Stage = (ctx) => {
  const { observed, desired, members, live, rollingBack } = ctx;
  const { peerSeal } = observed;
  // The nodes to which a rollback returns are not restarted for their configuration.
  if (peerSeal === undefined || desired.seal !== 'peers' || rollingBack) return null;
  if (!peerSeal.exposed && peerSeal.members.every((id) => members.has(id))) return null;
  const nodes = [...members];
  const isReady = (id: string) => live.has(id) && nodeOf(ctx, id).configuration === 'current';
  if (nodes.length === 0 || !nodes.every(isReady)) return null;
  return step(
    'restart',
    { type: 'rotate-seal-key', from: peerSeal.generation, nodes },
    'a node that had the key is no longer a member; the members restart one at a time, and leadership moves once',
  );
};
