import type { Reviewed } from '../../changes/resource-change.js';
import { type SafeText, say } from '../../mask/safe-text.js';
import { field, isUnset } from '../../value/json.js';
import { remembered } from '../../value/remembered.js';
import { UNKNOWN } from '../../value/show.js';
import type { Draft } from '../draft.js';
import { valuesAt } from './settings.js';
import type { Surroundings } from './surroundings.js';

/** A type of resource that stores data, and the attribute that encrypts it. */
interface Store {
  readonly type: RegExp;
  readonly path: readonly string[];
  /** Value that encrypts. @default true */
  readonly value?: string;
  /** The cloud fills in a missing value, so only a written `false` counts. @default false */
  readonly written?: boolean;
}

/** Attributes of a copy, such as a restored snapshot. A copy is encrypted like its original. */
const COPIES = [
  'snapshot_identifier',
  'snapshot_arn',
  'snapshot_id',
  'replicate_source_db',
  'replication_source_identifier',
  'restore_to_point_in_time',
  'global_cluster_identifier',
  'source_volume_id',
];

/** Other stores encrypt by default: Amazon S3, and all storage of Azure and Google Cloud. */
const STORES: readonly Store[] = [
  { type: /^aws_(?:db_instance|rds_cluster|docdb_cluster|neptune_cluster)$/, path: ['storage_encrypted'] },
  { type: /^aws_(?:ebs_volume|efs_file_system|redshift_cluster)$/, path: ['encrypted'] },
  { type: /^aws_elasticache_replication_group$/, path: ['at_rest_encryption_enabled'] },
  { type: /^aws_kinesis_stream$/, path: ['encryption_type'], value: 'KMS' },
  { type: /^aws_(?:opensearch|elasticsearch)_domain$/, path: ['encrypt_at_rest', 'enabled'], written: true },
  { type: /^aws_(?:instance|launch_\w+|spot_\w+)$/, path: ['root_block_device', 'encrypted'], written: true },
  { type: /^aws_(?:instance|launch_\w+|spot_\w+)$/, path: ['ebs_block_device', 'encrypted'], written: true },
  { type: /^aws_launch_template$/, path: ['block_device_mappings', 'ebs', 'encrypted'], written: true },
  { type: /^azurerm_mssql_database$/, path: ['transparent_data_encryption_enabled'], written: true },
  { type: /^azurerm_managed_disk$/, path: ['encryption_settings', 'enabled'], written: true },
  { type: /^/, path: ['encrypted'], written: true },
  { type: /^/, path: ['storage_encrypted'], written: true },
  { type: /^/, path: ['at_rest_encryption_enabled'], written: true },
];

const storesOf = remembered((type) => STORES.filter((store) => store.type.test(type)));

const KEYS = ['kms_key_id', 'kms_master_key_id', 'kms_key_arn', 'customer_managed_key', 'kms_key_name', 'encryption'];

/** Findings for stores that are created without encryption or lose it, and for encryption keys that are removed. */
export function encryptionFindings(items: readonly Reviewed[], around: Surroundings): Draft[] {
  return items.flatMap(({ raw, after, change }): Draft[] => {
    const { kind, address } = change;
    if (raw.mode === 'data' || !['create', 'update', 'replace'].includes(kind)) return [];
    const before = raw.change.before;
    // The cloud tells every new database a snapshot's name, also when it is made from none.
    const isCopied = (name: string) => {
      const from = field(after, name);
      return from === UNKNOWN ? around.isWritten(raw, name) === true : !isUnset(from);
    };
    if (isOpen(raw.type, after) && !COPIES.some(isCopied) && !(kind !== 'create' && isOpen(raw.type, before))) {
      const title = kind === 'create' ? say`new data is stored without encryption` : say`data is no longer encrypted`;
      return [{ code: 'QRV-ENCRYPTION-OFF', address, title }];
    }
    if (kind === 'create') return [];
    return KEYS.filter((name) => !isUnset(field(before, name)) && isUnset(field(after, name))).map((name) => ({
      code: 'QRV-ENCRYPTION-OFF',
      address,
      title: say`its own key (${name as SafeText}) is taken off`,
    }));
  });
}

/** True for a store that does not encrypt its data. */
function isOpen(type: string, values: unknown): boolean {
  return storesOf(type).some(({ path, value, written }) => {
    const found = valuesAt(values, path);
    if (written === true) return found.includes(false);
    const isEncrypted = found.some((one) => one === UNKNOWN || one === true || (value !== undefined && one === value));
    return !isEncrypted && field(values, 'engine_mode') !== 'serverless';
  });
}
