// A restore from kits deploys without a review, and its Terraform state may have outlived the store.
import { RESOURCE_ROLES } from '../../platforms/resources/index.js';
import { QuorateError, visible } from '../../schema/index.js';
import { quorateOperator } from '../../schema/resources/index.js';
import { changesIn, type ResourceChange } from '../../terraform/plan-changes.js';

/** Resources that may be the last place of some data. */
const HOLDS_DATA = ['machine', 'seal', 'store'];
const LISTED = 10;

/**
 * Checks that the first deploy of a restore reuses no old machine, and deletes nothing that has survived.
 *
 * @throws QuorateError `QRT-STILL-EXISTS`
 */
export function assertSparesSurvivors(json: unknown): void {
  const changes = changesIn(json).filter(({ mode }) => mode === 'managed');
  // A resumed deploy may have machines of its own.
  const isFirst = changes.some(({ type, change }) => type === quorateOperator.type && change.before === null);
  const old = changes.filter((one) => one.change.before !== null && isAtRisk(one, isFirst));
  if (old.length === 0) return;
  const listed = old.slice(0, LISTED).map(({ address }) => visible(address));
  throw new QuorateError(
    'QRT-STILL-EXISTS',
    `the restore would delete or reuse what is left of the old cluster: ${listed.join(', ')}${old.length > LISTED ? ', and more' : ''}`,
    'No resource was changed. Delete old machines, after a snapshot of their disks. To keep anything else, give the stack an empty state: another key in its backend. Then repeat the restore command.',
  );
}

function isAtRisk({ type, change: { actions } }: ResourceChange, isFirst: boolean): boolean {
  const role = RESOURCE_ROLES.get(type) ?? '';
  if (role === 'machine') return isFirst;
  if (!actions.includes('delete') || type.startsWith('quorate_')) return false;
  return HOLDS_DATA.includes(role) || (isFirst && !actions.includes('create') && role !== 'attachment');
}
