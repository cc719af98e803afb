import { type SafeText, say } from '../../mask/safe-text.js';
import { field, isRecord, isUnset } from '../../value/json.js';
import { UNKNOWN } from '../../value/show.js';
import type { Code } from '../catalogue.js';

/** A setting, and the check whether its value weakens security. */
type Location = readonly [type: RegExp, path: readonly string[], weak: (value: unknown, values: unknown) => boolean];

/** One kind of weakness, with the settings of every cloud that cause it. */
interface Weakness {
  readonly code: Code;
  readonly locations: readonly Location[];
  /** Title for an existing object that becomes weak. */
  readonly changed: SafeText;
  /** Title for a new object; absent when new objects usually have this setting, so that it is not a finding. */
  readonly fresh?: SafeText;
  /** Code for a new object. @default `code` */
  readonly freshCode?: Code;
}

const off = (value: unknown) => value === false || value === 'false';
const on = (value: unknown) => value === true || value === 'true';
const set = (value: unknown) => !isUnset(value);
const one = (pattern: RegExp) => (value: unknown) => typeof value === 'string' && pattern.test(value);
const many = (value: unknown) => typeof value === 'number' && value > 1;
/** True for a text, or a list of texts, that the pattern matches. */
const any = (pattern: RegExp) => (value: unknown) => [value].flat().some(one(pattern));

const MACHINE = /^aws_(?:instance|launch_template|launch_configuration|spot_instance_request)$/;
const ANY = /^/;
const BLOCK = /^aws_s3_(?:bucket|account)_public_access_block$/;
const AZURE_STORE = /^azurerm_storage_account$/;
const GOOGLE_MACHINE = /^google_compute_(?:instance|instance_template|region_instance_template)$/;

/** Settings that weaken security, by what they cause. */
export const WEAKNESSES: readonly Weakness[] = [
  {
    code: 'QRV-PUBLIC-STORE',
    changed: say`the store is opened to strangers`,
    fresh: say`the store is open to strangers`,
    locations: [
      [/^aws_s3_bucket/, ['acl'], one(/public|authenticated/)],
      [/^aws_ami_launch_permission$/, ['group'], one(/^all$/)],
      [/^aws_db_(?:cluster_)?snapshot/, ['shared_accounts'], (value) => Array.isArray(value) && value.includes('all')],
      [/^azurerm_storage_container$/, ['container_access_type'], one(/^(?:blob|container)$/)],
      [/^cloudflare_r2_managed_domain$/, ['enabled'], on],
      [
        /^(?:digitalocean_spaces|linode_object_storage|scaleway_object|alicloud_oss|yandex_storage)_bucket(?:_acl)?$/,
        ['acl'],
        one(/public|authenticated/),
      ],
      [/^oci_objectstorage_bucket$/, ['access_type'], one(/^ObjectRead/)],
    ],
  },
  {
    code: 'QRV-PUBLIC-STORE',
    changed: say`everybody can read the repository`,
    // A new repository that is public is meant to be.
    locations: [
      [/^github_repository$/, ['visibility'], one(/^public$/)],
      [/^github_repository$/, ['private'], off],
      [/^gitlab_(?:project|group)$/, ['visibility_level'], one(/^public$/)],
    ],
  },
  {
    code: 'QRV-PUBLIC-STORE',
    changed: say`public access to the store is no longer blocked`,
    fresh: say`public access to the store is not blocked`,
    locations: [
      // Of each pair one is enough: a public ACL is refused or ignored, a public policy refused or restricted.
      [BLOCK, ['block_public_acls'], (value, values) => off(value) && !on(field(values, 'ignore_public_acls'))],
      [BLOCK, ['ignore_public_acls'], (value, values) => off(value) && !on(field(values, 'block_public_acls'))],
      [BLOCK, ['block_public_policy'], (value, values) => off(value) && !on(field(values, 'restrict_public_buckets'))],
      [BLOCK, ['restrict_public_buckets'], (value, values) => off(value) && !on(field(values, 'block_public_policy'))],
    ],
  },
  {
    code: 'QRV-PUBLIC-STORE',
    changed: say`the store may be opened to strangers from now on`,
    locations: [
      [AZURE_STORE, ['allow_nested_items_to_be_public'], on],
      [AZURE_STORE, ['allow_blob_public_access'], on],
      [/^google_storage_bucket$/, ['public_access_prevention'], one(/^inherited$/)],
    ],
  },
  {
    code: 'QRV-IAM-PUBLIC',
    changed: say`everybody may call it`,
    fresh: say`everybody may call it`,
    locations: [
      [/^aws_lambda_function_url$/, ['authorization_type'], one(/^NONE$/)],
      [/^aws_lambda_permission$/, ['principal'], (value, values) => value === '*' && !isLimited(values)],
      [/^google_cloud_run_v2_service$/, ['invoker_iam_disabled'], on],
      [/^aws_cognito_identity_pool$/, ['allow_unauthenticated_identities'], on],
    ],
  },
  {
    code: 'QRV-IAM-PUBLIC',
    freshCode: 'QRV-INTERNET-FACING',
    changed: say`everybody may call it`,
    fresh: say`everybody may call it`,
    locations: [
      [/^aws_api_gateway_method$/, ['authorization'], (value, values) => value === 'NONE' && !isPreflight(values)],
      [/^aws_apigatewayv2_route$/, ['authorization_type'], one(/^NONE$/)],
    ],
  },
  {
    code: 'QRV-IAM-PUBLIC',
    changed: say`it no longer asks who calls`,
    locations: [
      [/^azurerm_(?:linux|windows)_(?:function|web)_app(?:_slot)?$/, ['auth_settings', 'enabled'], off],
      [/^azurerm_(?:linux|windows)_(?:function|web)_app(?:_slot)?$/, ['auth_settings_v2', 'auth_enabled'], off],
      [/^azurerm_api_management_(?:api|product)$/, ['subscription_required'], off],
    ],
  },
  {
    code: 'QRV-IAM-PUBLIC',
    changed: say`everybody gets through`,
    fresh: say`everybody gets through`,
    locations: [
      [/^cloudflare_(?:zero_trust_)?access_policy$/, ['include', 'everyone'], (value) => on(value) || isRecord(value)],
      [/^cloudflare_(?:zero_trust_)?access_policy$/, ['decision'], one(/^bypass$/)],
      [
        /^confluent_kafka_acl$/,
        ['principal'],
        (value, values) => value === 'User:*' && field(values, 'permission') !== 'DENY',
      ],
      [
        /^kubernetes_(?:cluster_)?role_binding(?:_v1)?$/,
        ['subject', 'name'],
        one(/^system:(?:anonymous|(?:un)?authenticated)$/),
      ],
    ],
  },
  {
    code: 'QRV-IAM-PUBLIC',
    changed: say`every member may change every repository`,
    fresh: say`every member may change every repository`,
    locations: [[/^github_organization_settings$/, ['default_repository_permission'], one(/^(?:write|admin)$/)]],
  },
  {
    code: 'QRV-NET-WORLD',
    changed: say`every customer of Azure is let in, not only this subscription`,
    fresh: say`every customer of Azure is let in, not only this subscription`,
    // Azure's own way to write it: the range from 0.0.0.0 to 0.0.0.0.
    locations: [
      [/^azurerm_(?:\w+_)?firewall_rule$/, ['end_ip_address'], one(/^0\.0\.0\.0$/)],
      [/^azurerm_(?:\w+_)?firewall_rule$/, ['end_ip'], one(/^0\.0\.0\.0$/)],
      [/^azurerm_cosmosdb_account$/, ['ip_range_filter'], any(/(?:^|,)0\.0\.0\.0(?:,|$)/)],
    ],
  },
  {
    code: 'QRV-IAM-WILDCARD',
    changed: say`whoever has the role can get the rights of other accounts`,
    fresh: say`whoever has the role can get the rights of other accounts`,
    locations: [
      [
        /^google_\w+_iam_custom_role$/,
        ['permissions'],
        any(
          /^iam\.serviceAccounts\.(?:actAs|getAccessToken|sign\w+)$|^resourcemanager\.\w+\.setIamPolicy$|^iam\.roles\.update$/,
        ),
      ],
    ],
  },
  {
    code: 'QRV-IAM-WILDCARD',
    changed: say`whoever has the role may do everything`,
    fresh: say`whoever has the role may do everything`,
    locations: [
      [
        /^azurerm_role_definition$/,
        ['permissions', 'actions'],
        any(/^(?:\*|Microsoft\.Authorization\/(?:\*|roleAssignments\/(?:\*|write)))$/i),
      ],
      [
        /^kubernetes_cluster_role(?:_v1)?$/,
        ['rule'],
        (value) =>
          [value].flat().some((rule) => ['verbs', 'resources'].every((name) => any(/^\*$/)(field(rule, name)))),
      ],
    ],
  },
  {
    code: 'QRV-PUBLIC-ADDRESS',
    changed: say`gets a public address`,
    fresh: say`gets a public address`,
    locations: [
      [ANY, ['associate_public_ip_address'], on],
      [/^aws_ecs_service$/, ['network_configuration', 'assign_public_ip'], on],
      [/^aws_launch_template$/, ['network_interfaces', 'associate_public_ip_address'], on],
      [/^azurerm_network_interface$/, ['ip_configuration', 'public_ip_address_id'], set],
      [GOOGLE_MACHINE, ['network_interface', 'access_config'], set],
    ],
  },
  {
    code: 'QRV-PUBLIC-ADDRESS',
    changed: say`can be reached from the internet`,
    fresh: say`can be reached from the internet`,
    locations: [[ANY, ['publicly_accessible'], on]],
  },
  {
    code: 'QRV-PUBLIC-ADDRESS',
    changed: say`can be reached from the internet`,
    locations: [
      [/^azurerm_/, ['public_network_access_enabled'], on],
      [/^google_sql_database_instance$/, ['settings', 'ip_configuration', 'ipv4_enabled'], on],
      [/^google_container_cluster$/, ['private_cluster_config', 'enable_private_endpoint'], off],
      [/^azurerm_storage_account$/, ['network_rules', 'default_action'], one(/^Allow$/)],
      [/^azurerm_storage_account_network_rules$/, ['default_action'], one(/^Allow$/)],
      [/^azurerm_key_vault$/, ['network_acls', 'default_action'], one(/^Allow$/)],
      [/^datadog_ip_allowlist$/, ['enabled'], off],
    ],
  },
  {
    code: 'QRV-PUBLIC-ADDRESS',
    freshCode: 'QRV-INTERNET-FACING',
    changed: say`machines in this subnet get public addresses`,
    fresh: say`machines in this subnet get public addresses`,
    locations: [[ANY, ['map_public_ip_on_launch'], on]],
  },
  {
    code: 'QRV-PUBLIC-ADDRESS',
    freshCode: 'QRV-INTERNET-FACING',
    changed: say`the load balancer faces the internet`,
    fresh: say`the load balancer faces the internet`,
    // The cloud fills in a value that nobody has written.
    locations: [[/^aws_a?lb$/, ['internal'], (value) => off(value) || value === UNKNOWN]],
  },
  {
    code: 'QRV-IMDS-OPTIONAL',
    changed: say`instance metadata is served without a token`,
    fresh: say`instance metadata is served without a token`,
    locations: [[MACHINE, ['metadata_options', 'http_tokens'], one(/^optional$/)]],
  },
  {
    code: 'QRV-IMDS-HOPS',
    changed: say`instance metadata can be reached over more than one hop`,
    locations: [[MACHINE, ['metadata_options', 'http_put_response_hop_limit'], many]],
  },
  {
    code: 'QRV-ENCRYPTION-OFF',
    changed: say`data in transit is no longer encrypted`,
    fresh: say`data in transit is not encrypted`,
    locations: [
      [ANY, ['transit_encryption_enabled'], off],
      [AZURE_STORE, ['https_traffic_only_enabled'], off],
      [AZURE_STORE, ['enable_https_traffic_only'], off],
      [/^azurerm_redis_cache$/, ['non_ssl_port_enabled'], on],
      [/^azurerm_redis_cache$/, ['enable_non_ssl_port'], on],
      [/^azurerm_\w+_server$/, ['ssl_enforcement_enabled'], off],
    ],
  },
  {
    code: 'QRV-ENCRYPTION-OFF',
    changed: say`connections without encryption are accepted`,
    locations: [
      [/^google_sql_database_instance$/, ['settings', 'ip_configuration', 'require_ssl'], off],
      [/^google_sql_database_instance$/, ['settings', 'ip_configuration', 'ssl_mode'], one(/^ALLOW_UNENCRYPTED/)],
    ],
  },
  {
    code: 'QRV-KEY-ROTATION',
    changed: say`the key is no longer rotated`,
    locations: [[/^aws_kms_/, ['enable_key_rotation'], off]],
  },
  {
    code: 'QRV-AUDIT-OFF',
    changed: say`the trail no longer records`,
    fresh: say`the trail does not record`,
    locations: [[/^aws_cloudtrail$/, ['enable_logging'], off]],
  },
];

/** True for a permission that names who may call, or from where. */
function isLimited(values: unknown): boolean {
  return ['source_account', 'source_arn', 'principal_org_id'].some((name) => !isUnset(field(values, name)));
}

/** Browsers ask with OPTIONS before they call, and never say who they are. */
function isPreflight(values: unknown): boolean {
  return field(values, 'http_method') === 'OPTIONS';
}
