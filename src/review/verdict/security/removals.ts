import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { type SafeText, say } from '../../mask/safe-text.js';
import { field } from '../../value/json.js';
import { leavesOf } from '../../value/leaves.js';
import type { Code } from '../catalogue.js';
import type { Draft } from '../draft.js';
import { valuesAt } from './settings.js';
import type { Surroundings } from './surroundings.js';

/** Resources that protect something else, or record what happens to it. */
interface Guard {
  readonly code: Code;
  readonly type: RegExp;
  readonly title: SafeText;
  /** Attributes with the object that it protects. @default everything */
  readonly of?: readonly string[];
  /** True for a guard that was switched off, so that nothing changes without it. @default never */
  readonly idle?: (before: unknown) => boolean;
}

const BLOCKS = ['block_public_acls', 'block_public_policy', 'ignore_public_acls', 'restrict_public_buckets'];

const switchedOff = (name: string) => (before: unknown) => field(before, name) === false;

/** Attributes by which a guard of any provider names what it protects. */
const OWNERS = [
  ...['bucket', 'resource_arn', 'file_system_id', 'target_id', 'permission_set_arn', 'resource_group_id', 'project'],
  ...[
    'repository',
    'repository_id',
    'disk',
    'database',
    'recovery_vault_name',
    'storage_container_resource_manager_id',
  ],
];

const GUARDS: readonly Guard[] = [
  {
    code: 'QRV-ENCRYPTION-OFF',
    type: /^aws_s3_bucket_server_side_encryption_configuration$/,
    title: say`the rule that encrypts the store is removed`,
    of: ['bucket'],
  },
  {
    code: 'QRV-PUBLIC-STORE',
    type: /^aws_s3_(?:bucket|account)_public_access_block$/,
    title: say`public access to the store is no longer blocked`,
    of: ['bucket'],
    idle: (before) => BLOCKS.every((name) => field(before, name) !== true),
  },
  {
    code: 'QRV-NET-WIDENED',
    type: /^azurerm_(?:subnet|network_interface)_(?:network_)?security_group_association$/,
    title: say`the firewall is taken off`,
    of: ['subnet_id', 'network_interface_id'],
  },
  {
    code: 'QRV-PROTECTION-OFF',
    type: /^(?:azurerm_management_lock|google_resource_manager_lien|aws_backup_vault_lock_configuration)$/,
    title: say`what protects it against deletion is removed`,
    of: ['scope', 'parent', 'backup_vault_name'],
  },
  {
    code: 'QRV-AUDIT-OFF',
    type: /^aws_(?:cloudtrail|flow_log|config_configuration_recorder|guardduty_detector|securityhub_account)$/,
    title: say`what records events is removed`,
    of: ['vpc_id', 'subnet_id', 'eni_id'],
    idle: (before) => ['enable_logging', 'enable'].some((name) => switchedOff(name)(before)),
  },
  {
    code: 'QRV-AUDIT-OFF',
    type: /^azurerm_(?:monitor_diagnostic_setting|network_watcher_flow_log|security_center_subscription_pricing)$/,
    title: say`what records events is removed`,
    of: ['target_resource_id', 'network_security_group_id'],
    idle: (before) => field(before, 'tier') === 'Free' || switchedOff('enabled')(before),
  },
  {
    code: 'QRV-AUDIT-OFF',
    type: /^google_(?:logging_(?:\w+)_sink|(?:project|folder|organization)_iam_audit_config)$/,
    title: say`what records events is removed`,
    idle: (before) => field(before, 'disabled') === true,
  },
  {
    code: 'QRV-AUDIT-OFF',
    type: /^(?:vault_audit|datadog_logs_archive|mongodbatlas_auditing|cloudflare_logpush_job|okta_log_stream)$/,
    title: say`what records events is removed`,
    idle: switchedOff('enabled'),
  },
  {
    code: 'QRV-PROTECTION-OFF',
    type: /_(?:versioning|backup_(?:plan|selection|schedule|policy\w*)|(?:object_lock|replication)_configuration|immutability_policy|dlm_lifecycle_policy|snapshot_(?:schedule|agent_config)|disk_resource_policy_attachment)$/,
    title: say`less can be recovered: its backups, versions or replicas end`,
    of: OWNERS,
    idle: (before) => valuesAt(before, ['versioning_configuration', 'status']).some((status) => status !== 'Enabled'),
  },
  {
    code: 'QRV-GUARD-REMOVED',
    type: /_(?:web_acl_association|permissions_boundary_attachment|organizations_policy_attachment|policy_assignment|(?:org_policy|organization)_policy|service_perimeter|network_policy(?:_v1)?|firewall_(?:attachment|policy_association)|frontdoor_security_policy|conditional_access_policy|branch_protection(?:_v3)?|ruleset|mfa_login_enforcement|[er]gp_policy|quota_(?:rate_limit|lease_count))$/,
    title: say`what it limited or filtered is no longer restricted`,
    of: OWNERS,
  },
];

/** Findings for protections that are removed while the protected object stays. */
export function removalFindings(items: readonly Reviewed[], around: Surroundings): Draft[] {
  return items.flatMap(({ raw, change }) => {
    if (change.kind !== 'delete') return [];
    const removed = GUARDS.filter(
      ({ type, of = [], idle }) => type.test(raw.type) && !idle?.(raw.change.before) && !around.isGoing(raw, of),
    );
    return removed.map(({ code, title }) => ({ code, title, address: change.address }));
  });
}

/** The path of an attribute or block that limits access as long as it is there. */
const ATTACHED =
  /^condition\b|^(?:.*\.)?\w*(?:permissions_boundary|web_acl_(?:id|arn)|waf_configuration|firewall_policy_(?:link_)?id|security_policy|network_security_group_id|authorizer_id|ip_restriction|network_acls|network_rules|network_policy|binary_authorization|mutual_authentication|firewall_ids)(?=\.|$)|^iap\b/;

/** Findings for guards that an update takes off an object. */
export function detachedFindings(items: readonly Reviewed[], masker: Masker): Draft[] {
  return items.flatMap(({ raw, after, change }): Draft[] => {
    if (raw.mode === 'data' || (change.kind !== 'update' && change.kind !== 'replace')) return [];
    const [old, next] = [leavesOf(raw.change.before, isActive), leavesOf(after, isActive)];
    const guards = new Set([...old.keys()].flatMap((path) => ATTACHED.exec(path)?.[0] ?? []));
    const gone = [...guards].filter((guard) => {
      // The plan does not contain what another boundary allows.
      if (guard === 'permissions_boundary' && change.kind === 'update')
        return `${old.get(guard)}` !== `${next.get(guard)}`;
      // A block that is unknown as a whole is a leaf above the guard.
      return ![...next.keys()].some((path) => `${path}.`.startsWith(`${guard}.`) || guard.startsWith(`${path}.`));
    });
    if (gone.length === 0) return [];
    const title = say`its ${masker.list(gone, 3)} no longer applies`;
    return [{ code: 'QRV-GUARD-REMOVED', address: change.address, title }];
  });
}

const isActive = (block: unknown) => field(block, 'enabled') !== false;
