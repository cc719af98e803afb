// Recovery records need approval once: in a first deploy, or in the deploy that begins to write them.
import { needsKeyService } from '../../../schema/index.js';
import type { Masker } from '../../mask/masker.js';
import { say } from '../../mask/safe-text.js';
import type { PlanDocument } from '../../plan/format.js';
import { field, stringField } from '../../value/json.js';
import type { Draft } from '../draft.js';

/** Whether `recovery_records` has an effect on the cluster with these values. */
export function mayHaveRecords(cluster: unknown): boolean {
  const seal = stringField(field(cluster, 'seal'), 'type');
  return field(field(cluster, 'custody'), 'type') === 'pgp' && !!seal && needsKeyService(seal);
}

const hasRecords = (cluster: unknown) => field(cluster, 'recovery_records') === true && mayHaveRecords(cluster);

export function recoveryRecordFindings(plan: PlanDocument, masker: Masker): Draft[] {
  return (plan.resource_changes ?? [])
    .filter(({ type, change }) => type === 'quorate_cluster' && hasRecords(change.after) && !hasRecords(change.before))
    .map(({ address }) => ({
      code: 'QRV-HOLDERS-DECRYPT',
      address: masker.text(address),
      title: say`a threshold of share holders with a backup can read every secret without the key service`,
      detail: say`that saves the data if the seal key is lost; recoveryRecords: false in Custody.pgp refuses it`,
    }));
}
