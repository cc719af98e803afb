import { type ClusterSpec, FactsStore, readSpec } from '../cluster/index.js';
import type { Environment } from '../environment/index.js';
import type { PreflightOrder } from '../platforms/index.js';
import { QuorateError } from '../schema/index.js';
import { assertSameOrder } from './zone-order.js';

/** What the storage in a preflight's `names` holds, and the edit that takes it out of a stack. */
const STORAGE = {
  storage: { holds: 'copies of snapshots', edit: '`snapshots` was removed, `.copyTo` added, or `uniqueName` changed' },
  audit: { holds: 'audit logs', edit: '`auditDays` was removed' },
} as const;

/**
 * Compares a stack in a cloud with the one that was deployed last. Terraform itself refuses to destroy protected storage
 * (`src/constructs/placeholder.ts`); the warning here tells which edit caused that.
 *
 * @throws QuorateError `QRT-SEAL-IN-USE`, `QRT-ZONE-ORDER`
 */
export async function checkDeployed(
  environment: Environment,
  before: PreflightOrder,
  after: PreflightOrder,
  warn: (summary: string, detail: string) => void,
): Promise<void> {
  for (const [kind, { holds, edit }] of Object.entries(STORAGE)) {
    const name = before.names?.[kind];
    if (name === undefined || name === after.names?.[kind]) continue;
    warn(
      `QRT-STORAGE-REMOVED: the stack no longer has ${name}, which holds its ${holds}`,
      `Probably ${edit}. That deletes the storage and all ${holds} in it, which deletionProtection refuses. To keep them, undo the edit. To give them up, deploy deletionProtection: false first, and the edit afterwards.`,
    );
  }
  // Until machines have been handed to a cluster, there are no nodes to keep and nothing is encrypted.
  const spec = await readSpec(environment.store);
  if (spec === undefined) return;
  await assertKeyKept(environment, spec, before, after);
  assertSameOrder('zones', before.zones, after.zones);
  assertSameOrder('subnets', before.subnet_ids ?? [], after.subnet_ids ?? []);
}

/** Holds without deletion protection, too: that allows destroying a cluster, not taking the key from one that stays. */
async function assertKeyKept(
  { name, store }: Environment,
  spec: ClusterSpec,
  before: PreflightOrder,
  { names }: PreflightOrder,
): Promise<void> {
  // On AWS earlier releases recorded no names. Only the platform's own key has its id outside of the seal's options.
  const key = before.names === null ? spec.seal.kms_key_id && before.seal_key : before.names['key'];
  if (!key || names === null || names['key'] === key) return;
  const { dissolved, lastServers } = await new FactsStore(store).read();
  if (dissolved || (spec.standby_of !== null && lastServers.length === 0)) return;
  throw new QuorateError(
    'QRT-SEAL-IN-USE',
    `this plan would destroy the key ${key}, which unseals ${name} and decrypts its snapshots`,
    'Undo the change of `seal` or `uniqueName`. The platform keeps its own key only while the stack has no `seal`, even one that names this key. To give up the cluster and its key, destroy the environment first.',
  );
}
