// Rows for snapshots and for the audit log.
import type { AuditShipping, SnapshotSchedule } from '../../schema/index.js';
import {
  always,
  block,
  DERIVED,
  direction,
  type Effect,
  HARMLESS,
  type Leaf,
  presence,
  type Rows,
  unprotected,
  weaker,
} from './row.js';

const RETENTION: Leaf = {
  judge: direction({
    down: { ...unprotected('fewer snapshots are kept'), irreversible: 'older snapshots are deleted' },
  }),
};
const MOVED: Effect = {
  code: 'QRV-DESTINATION-CHANGED',
  reason: 'snapshots are copied elsewhere, and earlier copies stay behind',
};
const LOCATION: Leaf = { judge: always(MOVED) };
const TRUST: Leaf = { format: 'hidden', judge: always(weaker('another server may be trusted')) };
const OTHER_KEY: Effect = { code: 'QRV-KEY-POLICY', reason: 'another key encrypts the copies' };
const PLAINTEXT: Effect = { code: 'QRV-ENCRYPTION-OFF', reason: 'the connection is not encrypted' };

const isPlaintext = (url: unknown) => typeof url === 'string' && /^tcp:|(^|=)http:/.test(url);

const destination = (moved: Effect): Leaf => ({
  judge: ({ before, after }) => (isPlaintext(after) && !isPlaintext(before) ? [moved, PLAINTEXT] : [moved]),
});

export const RECORDS: Rows<{ snapshots: SnapshotSchedule; audit: AuditShipping }> = {
  snapshots: {
    whole: block({ removed: unprotected('no more scheduled snapshots are taken') }),
    fields: {
      every: { format: 'seconds', judge: direction({ up: unprotected('a restore loses more writes') }) },
      keep: { fields: { hourly: RETENTION, daily: RETENTION, weekly: RETENTION } },
      storage: {
        name: 'snapshots.copyTo',
        whole: block({ removed: unprotected('new snapshots are lost with the nodes') }),
        fields: {
          service: DERIVED,
          thinned_by: DERIVED,
          bucket: LOCATION,
          prefix: LOCATION,
          region: LOCATION,
          endpoint: destination(MOVED),
          kms_key_id: { judge: presence({ removed: OTHER_KEY, changed: OTHER_KEY }) },
          server_side_encryption: {
            default: true,
            judge: direction({
              down: { code: 'QRV-ENCRYPTION-OFF', reason: 'the storage is not asked to encrypt the copies' },
            }),
          },
          ca_cert: TRUST,
          credentials_file: HARMLESS,
          credentials_id: HARMLESS,
          sftp: {
            whole: block({ added: MOVED, removed: MOVED }),
            fields: {
              host: LOCATION,
              port: { ...LOCATION, default: 22 },
              user: HARMLESS,
              folder: LOCATION,
              host_key: TRUST,
            },
          },
        },
      },
    },
  },
  audit: {
    whole: block({
      removed: {
        code: 'QRV-AUDIT-OFF',
        reason: 'audit logs are no longer shipped',
        irreversible: 'audit logs that rotate out in the meantime are lost',
      },
    }),
    fields: {
      ship_to: {
        name: 'audit',
        ...destination({ code: 'QRV-DESTINATION-CHANGED', reason: 'audit logs are shipped elsewhere' }),
      },
      ca_file: TRUST,
      when_full: {
        default: 'drop-oldest',
        judge: direction(
          {
            up: { clients: 'requests are refused while the audit log is full' },
            down: { code: 'QRV-AUDIT-OFF', reason: 'lines that were not shipped can be deleted' },
          },
          ['drop-oldest', 'refuse'],
        ),
      },
    },
  },
};
