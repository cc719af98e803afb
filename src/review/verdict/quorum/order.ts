import { runsOn } from '../../../schema/index.js';
import type { FleetCluster, FleetMachine } from '../../fleet/index.js';
import type { Masker } from '../../mask/masker.js';
import { counted, listed, say } from '../../mask/safe-text.js';
import type { Draft } from '../draft.js';
import { type QuorumContext, quorumOf, votesOf } from './context.js';

/** Findings for machines that are destroyed before the convergence removes them from the voters. */
export function orderFindings(ctx: QuorumContext, masker: Masker): Draft[] {
  const { destroyedFirst, votersBefore, deadBefore, tornDown } = ctx;
  if (destroyedFirst.length === 0 || votersBefore === 0 || votersBefore === null || tornDown) return [];
  const quorum = quorumOf(votersBefore);
  const left = Math.max(0, votersBefore - deadBefore - votesOf(ctx, destroyedFirst));
  const detail = say`${namesOf(destroyedFirst, masker)}: destroyed first, then created; the convergence comes after both`;
  const fix = say`Set create_before_destroy on the machines, so that new ones join before old ones go.`;
  const gone = counted(destroyedFirst.length, 'voter is', 'voters are');
  if (left < quorum) {
    const title = say`${gone} destroyed before the replacements exist: ${left} of ${votersBefore} left, quorum is ${quorum}`;
    return [{ code: 'QRV-QUORUM-LOST', title, detail, fix, ...addressOf(destroyedFirst, masker) }];
  }
  const title = say`${gone} destroyed before the replacements have joined: tolerance falls to ${left - quorum}`;
  return [{ code: 'QRV-QUORUM-ORDER', title, detail, fix, ...addressOf(destroyedFirst, masker) }];
}

/** Findings for machines that change while the membership does not change with them. */
export function convergenceFindings(ctx: QuorumContext, masker: Masker): Draft[] {
  const { converges, tornDown, arriving, leaving, cluster, votersBefore, deadBefore } = ctx;
  const moving = [...new Set([...leaving, ...arriving])].filter((machine) => !isNoMember(machine, cluster));
  if (ctx.unfinished && moving.length > 0) {
    const title = say`an unfinished first deploy is removed: ${counted(moving.length, 'machine')} and any data there`;
    return [{ code: 'QRV-DATA-DESTROYED', title, detail: namesOf(moving, masker) }];
  }
  if (tornDown || moving.length === 0) return [];
  if (converges) return keptAsMember(ctx, masker);
  if (ctx.clusterNotPlanned) {
    const title = say`cannot tell whether quorum is kept: planning failed before it came to the cluster`;
    return [{ code: 'QRV-QUORUM-UNKNOWN', title, fix: say`Read the errors of the plan, fix them, and plan again.` }];
  }
  const why =
    cluster === undefined
      ? say`the plan has no quorate_cluster for them`
      : cluster.action === 'destroy'
        ? say`the plan destroys the quorate_cluster that would do it`
        : say`the quorate_cluster is left as it is`;
  const drafts: Draft[] = [
    {
      code: 'QRV-QUORUM-NO-CONVERGENCE',
      title: say`${counted(moving.length, 'machine changes', 'machines change')} and no step converges the membership`,
      detail: say`${namesOf(moving, masker)}; ${why}`,
      fix: say`Plan without -target and keep the cluster resource; it must be updated between new and old machines.`,
      ...addressOf(moving, masker),
    },
  ];
  if (votersBefore !== null && votersBefore > 0) {
    const left = Math.max(0, votersBefore - deadBefore - votesOf(ctx, leaving));
    const quorum = quorumOf(votersBefore);
    if (left < quorum) {
      drafts.push({
        code: 'QRV-QUORUM-LOST',
        title: say`${counted(leaving.length, 'voter goes', 'voters go')} without being removed: ${left} of ${votersBefore} left, quorum is ${quorum}`,
        detail: say`new machines do not become voters without the convergence`,
        ...addressOf(leaving, masker),
      });
    }
  }
  return drafts;
}

/**
 * Whether the machine only goes and has left the cluster already: an earlier apply had removed it, and was killed before
 * it had destroyed the machine. The provider asks the cluster once more before it stops it.
 */
function isNoMember({ id, action }: FleetMachine, cluster: FleetCluster | undefined): boolean {
  if (action !== 'destroy' || id === null || cluster?.action !== 'keep' || cluster.before === null) return false;
  const members = [...cluster.before.values()].map(({ machineId }) => machineId);
  return members.every((member) => member !== undefined && !runsOn(member, id));
}

/** Findings for machines that are destroyed although the planned membership still contains them. */
function keptAsMember({ leaving, cluster }: QuorumContext, masker: Masker): Draft[] {
  const kept = leaving.filter(({ slot, id }) => {
    const planned = slot === null ? undefined : cluster?.after?.get(slot)?.machineId;
    return id !== null && planned === id;
  });
  if (kept.length === 0) return [];
  return [
    {
      code: 'QRV-QUORUM-NO-CONVERGENCE',
      title: say`${counted(kept.length, 'machine goes', 'machines go')} although the membership keeps ${kept.length === 1 ? say`it` : say`them`}`,
      detail: namesOf(kept, masker),
      fix: say`Take the members of the cluster from the machines, not from literals.`,
      ...addressOf(kept, masker),
    },
  ];
}

function namesOf(machines: readonly FleetMachine[], masker: Masker) {
  return listed(machines.map(({ raw }) => masker.text(raw.address)));
}

function addressOf(machines: readonly FleetMachine[], masker: Masker) {
  const first = machines[0];
  return first === undefined || machines.length > 1 ? {} : { address: masker.text(first.raw.address) };
}
