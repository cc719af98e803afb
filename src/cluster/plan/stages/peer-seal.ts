import { list, nodeOf, verb } from '../context.js';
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
