import { quorumOf } from '../model/index.js';
import { DISK_FAULTS, faultProblem } from '../node-faults.js';
import { list, nodeOf, type PlanContext, verb } from './context.js';
import { hasUsableData, unseenVoters, vaultBesideOpenBao } from './node-state.js';

/** What helps a cluster that has no leader. */
export interface OutageCause {
  readonly fix: string;
  /** How long a leader may still appear without it, milliseconds. */
  readonly patience: number;
  /** The nodes that the fix advises to declare lost. */
  readonly lost?: readonly string[];
}

/** A known cause is reported after this share of the usual patience: elections and auto-unseal are over by then. */
const SOON = 1 / 4;

/**
 * Finds out why no leader is elected. A recovery discards data, so it is recommended only when too few voters are left
 * for any other fix.
 */
export function outageCause(ctx: PlanContext): OutageCause {
  const cause = usualCause(ctx);
  const { observed, desired, opState } = ctx;
  const ifLogged = (node: string | undefined, text: string, meaning: string, lost: readonly string[]) =>
    `If \`npx quorate logs ${desired.environment} ${node}\` shows "${text}", ${meaning}: run \`npx quorate recover quorum ${desired.environment} --lost ${lost.join(' ')}\`. Otherwise: ${cause.fix}`;
  const vault = vaultBesideOpenBao(observed);
  if (vault.length > 0) {
    const meaning = 'OpenBao has been the leader and Vault cannot follow it';
    return { ...cause, lost: vault, fix: ifLogged(vault[0], 'panic: failed to store data', meaning, vault) };
  }
  const joiners = unseenVoters(observed);
  if (joiners.length === 0) return cause;
  const meaning = `${list(joiners)} got a vote before failing, and the quorum is lost`;
  const witness = opState.lastServers.find(({ id, voter }) => voter && hasUsableData(nodeOf(ctx, id)));
  return { ...cause, lost: joiners, fix: ifLogged(witness?.id, `Voter ${joiners[0]}`, meaning, joiners) };
}

function usualCause(ctx: PlanContext): OutageCause {
  const { environment, timing } = ctx.desired;
  const voters = ctx.opState.lastServers.filter(({ voter }) => voter).map(({ id }) => nodeOf(ctx, id));
  const present = voters.filter(hasUsableData).flatMap(({ id, report }) => (report ? [{ id, ...report }] : []));
  const quorum = quorumOf(voters.length);
  if (present.length === 0 || present.length < quorum) return { fix: recovery(ctx), patience: timing.patience };
  const patience = timing.patience * SOON;
  const expired = present.filter(({ certificateExpired }) => certificateExpired).map(({ id }) => id);
  if (expired.length > 0) {
    const fix = `The ${verb(expired, 'certificate', 'certificates')} of ${list(expired)} expired. Run \`npx quorate certs renew ${environment}\`.`;
    return { fix, patience: 0 };
  }
  const open = present.filter(({ sealed }) => sealed === false);
  const logs = (id = 'NODE') => `\`npx quorate logs ${environment} ${id}\``;
  const shut = present
    .filter(({ faults }) => faults.every(({ kind }) => !DISK_FAULTS.includes(kind)))
    .filter(({ sealed, process }) => sealed === true || process === 'backing-off')
    .map(({ id }) => id);
  if (open.length < quorum && shut.length > 0) {
    const fix = `${list(shut)} did not start and unseal, and no data is lost. Check that the seal is reachable and still has its key: ${logs(shut[0])} shows the engine's error. Then deploy again.`;
    return { fix, patience };
  }
  const faulty = (open.length < quorum ? present : open).flatMap(({ id, faults }) => {
    const node = ctx.desired.nodes.find((one) => one.id === id) ?? { id };
    return faults
      .filter(({ kind }) => kind !== 'audit' && kind !== 'unrecorded')
      .map((fault) =>
        faultProblem(fault.kind === 'leader' ? { ...fault, kind: 'log' } : fault, node, environment, false),
      );
  });
  // The advice about firewalls is the same for every node.
  const cutOff = faulty.find(({ code }) => code === 'QRT-CUT-OFF');
  const fixes = faulty.filter((one) => one.code !== 'QRT-CUT-OFF' || one === cutOff).map(({ fix }) => fix);
  if (fixes.length > 0) return { fix: [...new Set(fixes)].join(' '), patience };
  return {
    fix: `Enough voters have their data, so do not recover the quorum. Check ${logs(present[0]?.id)}, then deploy again.`,
    patience: timing.patience,
  };
}

function recovery({ following, desired: { environment } }: PlanContext): string {
  const orFailOver =
    following.length === 0
      ? ''
      : ` If their whole site is lost, run \`npx quorate failover ${environment} --to-followers\`.`;
  return `Bring back enough of these nodes for a majority. If they are lost, run \`npx quorate recover quorum ${environment}\`.${orFailOver}`;
}
