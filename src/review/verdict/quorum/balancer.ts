import type { FleetMachine, FleetPart } from '../../fleet/index.js';
import type { Masker } from '../../mask/masker.js';
import { listed, say } from '../../mask/safe-text.js';
import type { Draft } from '../draft.js';
import type { QuorumContext } from './context.js';

/** Findings for a load balancer that does not follow the changes of its machines. */
export function balancerFindings(ctx: QuorumContext, masker: Masker): Draft[] {
  const attachments = ctx.fleet.parts.filter(({ kind }) => kind === 'attachment');
  if (attachments.length === 0 || ctx.tornDown) return [];
  return [
    ...staleTargets(ctx.leaving, attachments, masker),
    ...missingTargets(ctx, attachments, masker),
    ...emptyMoments(attachments, masker),
  ];
}

/** Attachments that stay although their machine goes: the balancer would send traffic to an unused or wrong address. */
function staleTargets(leaving: readonly FleetMachine[], attachments: readonly FleetPart[], masker: Masker): Draft[] {
  return attachments
    .filter(({ action }) => action === 'keep' || action === 'update')
    .flatMap((attachment) => {
      const machine = leaving.find((candidate) => belongs(attachment, candidate));
      if (machine === undefined) return [];
      return [
        {
          code: 'QRV-BALANCER-STALE',
          address: masker.text(attachment.raw.address),
          title: say`the balancer keeps ${masker.text(machine.raw.address)}, which goes`,
          fix: say`Make one attachment a machine and let it be replaced with its machine.`,
        } satisfies Draft,
      ];
    });
}

function belongs({ machineId, raw }: FleetPart, machine: FleetMachine): boolean {
  if (machineId !== null && machine.id !== null) return machineId === machine.id;
  return !machine.deposed && machine.slot !== null && raw.index === machine.slot;
}

/** New machines without an attachment. Attachments are counted, because the ids of new machines are not known yet. */
function missingTargets(
  { arriving, members }: QuorumContext,
  attachments: readonly FleetPart[],
  masker: Masker,
): Draft[] {
  const unattached = arriving.filter(({ slot }) => {
    if (slot === null) return false;
    const own = attachments.filter(({ raw }) => raw.index === slot);
    return own.length > 0 && !own.some(({ action }) => action === 'create' || action === 'replace');
  });
  const coming = attachments.filter(({ action }) => action === 'create' || action === 'replace').length;
  const short = unattached.length > 0 || (arriving.length > 0 && members.length > 0 && coming < arriving.length);
  if (!short) return [];
  const names = unattached.length > 0 ? unattached : arriving;
  return [
    {
      code: 'QRV-BALANCER-MISSING',
      title: say`${coming} attachments come for ${arriving.length} new machines`,
      detail: listed(names.map(({ raw }) => masker.text(raw.address))),
    },
  ];
}

/** All attachments are destroyed before the new ones exist: for a while the balancer cannot send traffic anywhere. */
function emptyMoments(attachments: readonly FleetPart[], masker: Masker): Draft[] {
  const now = attachments.filter(({ action }) => action !== 'create');
  const gone = now.filter(({ action, raw }) => action === 'replace' && raw.change.actions[0] === 'delete');
  if (now.length === 0 || gone.length < now.length) return [];
  return [
    {
      code: 'QRV-BALANCER-EMPTY',
      title: say`all ${now.length} attachments are removed before the new ones exist`,
      detail: listed(gone.map(({ raw }) => masker.text(raw.address))),
      fix: say`Set create_before_destroy on the attachments.`,
    },
  ];
}
