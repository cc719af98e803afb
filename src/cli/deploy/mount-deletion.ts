// Disabling a secrets engine deletes its data, so an approval alone is never enough for that.
import { planMaskOf, type Review } from '../../review/index.js';
import { holdsMounts, QuorateError } from '../../schema/index.js';
import { changesIn } from '../../terraform/plan-changes.js';

/** `QRT-MOUNT-DELETED` if this plan deletes a mount; for an apply that has no review. */
export function mountDeletionIn(json: unknown): QuorateError | null {
  const deleted = changesIn(json).filter(({ type, change }) => holdsMounts(type) && change.actions.includes('delete'));
  return refusalOf(deleted.map(({ address }) => planMaskOf(json).name(address)));
}

/** The same with code and fix, for a destroy: it may delete whatever else the review blocks. */
export function unacknowledgedMountDeletion({ changes, findings }: Review): string | null {
  const mounts = new Set<string>(changes.filter(({ type }) => holdsMounts(type)).map(({ address }) => address));
  const blocked = findings.filter(({ severity, acknowledged }) => severity === 'blocked' && acknowledged === null);
  const refusal = refusalOf(blocked.flatMap(({ address }) => (address !== null && mounts.has(address) ? address : [])));
  return refusal && `${refusal.code}: ${refusal.message}\n${refusal.fix}`;
}

function refusalOf(addresses: readonly string[]): QuorateError | null {
  if (addresses.length === 0) return null;
  return new QuorateError(
    'QRT-MOUNT-DELETED',
    `this would delete secrets engines with all their data: ${addresses.join(', ')}`,
    'Nothing was applied. Keep them in the stack. To delete one, remove it from the stack, acknowledge the finding, and run `quorate deploy`: node_modules/quorate/docs/guides/secrets-and-logins.md#remove-a-mount',
  );
}
