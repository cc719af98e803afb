// What each argument of the provider `vault` means, for the resources that Quorate generates. Names, defaults and
// replacements are those of version 5.9.0; test/e2e/parts/review/vault-provider.test.ts compares them with it.
import { remembered } from '../../value/remembered.js';

/**
 * `trust`: who or what the cluster believes. `lifetime`: for how long. `clients`: how they must call, or what they get.
 * `rights`: what a token may do. `safety`: checks and protections. `elsewhere`: another rule judges it in both directions.
 */
export type Meaning = 'trust' | 'lifetime' | 'clients' | 'rights' | 'safety' | 'elsewhere' | 'harmless';

/** Names, separated by white space. */
type Row = Readonly<Partial<Record<Meaning | 'replacing' | 'defaultTrue', string>>>;

/** For every type: the provider shares these among its resources. */
const COMMON: Row = {
  harmless: 'id description disable_remount',
  elsewhere: 'max_versions exportable allow_plaintext_backup deletion_allowed min_decryption_version',
  clients: 'namespace backend role_name token_type',
  lifetime: 'token_ttl token_max_ttl token_explicit_max_ttl token_period token_num_uses',
  rights: 'token_policies token_no_default_policy',
  trust: 'token_bound_cidrs alias_metadata',
  replacing: 'namespace role_name',
};

const MOUNT: Row = {
  harmless: 'force_no_cache',
  elsewhere: 'tune',
  clients: 'path type local options listing_visibility allowed_response_headers passthrough_request_headers',
  lifetime: 'default_lease_ttl max_lease_ttl default_lease_ttl_seconds max_lease_ttl_seconds',
  trust: 'identity_token_key allowed_managed_keys delegated_auth_accessors plugin_version',
  safety: 'audit_non_hmac_request_keys audit_non_hmac_response_keys seal_wrap external_entropy_access',
  replacing: 'type local seal_wrap external_entropy_access',
};

const IN_MOUNT: Row = { clients: 'name', replacing: 'backend name' };
const SUBJECT = 'country province locality street_address postal_code organization ou';
const ROOT_CERTIFICATE = `${SUBJECT} type common_name alt_names ip_sans uri_sans other_sans format private_key_format
  key_type key_bits key_usage key_name key_ref use_pss issuer_name managed_key_id managed_key_name max_path_length
  exclude_cn_from_sans not_before_duration permitted_dns_domains permitted_email_addresses permitted_ip_ranges
  permitted_uri_domains excluded_dns_domains excluded_email_addresses excluded_ip_ranges excluded_uri_domains`;
// Templated policies read names and metadata.
const IDENTITY: Row = { trust: 'name metadata', rights: 'policies external_policies' };
const ALIAS: Row = { trust: 'name mount_accessor canonical_id custom_metadata' };

const TYPES: Readonly<Record<string, readonly Row[]>> = {
  vault_mount: [MOUNT],
  vault_auth_backend: [MOUNT],
  vault_policy: [{ elsewhere: 'policy', rights: 'name', replacing: 'name' }],
  vault_generic_endpoint: [
    {
      trust: 'path data_json',
      safety: 'disable_read disable_delete write_fields ignore_absent_fields',
      replacing: 'path',
    },
  ],
  vault_identity_entity: [IDENTITY, { trust: 'disabled' }],
  vault_identity_group: [
    IDENTITY,
    {
      trust: 'type member_entity_ids member_group_ids external_member_entity_ids external_member_group_ids',
      replacing: 'type',
    },
  ],
  vault_identity_entity_alias: [ALIAS],
  vault_identity_group_alias: [ALIAS],
  vault_approle_auth_backend_role: [
    IN_MOUNT,
    {
      trust: 'role_id bind_secret_id secret_id_bound_cidrs',
      lifetime: 'secret_id_ttl secret_id_num_uses',
      clients: 'local_secret_ids',
      defaultTrue: 'bind_secret_id',
    },
  ],
  vault_aws_auth_backend_client: [
    IN_MOUNT,
    {
      trust: `access_key secret_key ec2_endpoint iam_endpoint sts_endpoint sts_region use_sts_region_from_client
        iam_server_id_header_value allowed_sts_header_values role_arn identity_token_audience`,
      lifetime: 'identity_token_ttl rotation_period rotation_schedule rotation_window',
      safety: 'disable_automated_rotation',
      harmless: 'max_retries secret_key_wo secret_key_wo_version',
    },
  ],
  vault_aws_auth_backend_role: [
    IN_MOUNT,
    {
      trust: `auth_type bound_account_ids bound_ami_ids bound_ec2_instance_ids bound_iam_instance_profile_arns
        bound_iam_principal_arns bound_iam_role_arns bound_regions bound_subnet_ids bound_vpc_ids inferred_aws_region
        inferred_entity_type resolve_aws_unique_ids role_tag`,
      clients: 'role',
      safety: 'allow_instance_migration disallow_reauthentication',
      replacing: 'role auth_type',
      defaultTrue: 'resolve_aws_unique_ids',
    },
  ],
  vault_jwt_auth_backend: [
    MOUNT,
    {
      trust: `bound_issuer jwks_url jwks_ca_pem jwks_pairs jwt_validation_pubkeys jwt_supported_algs oidc_discovery_url
        oidc_discovery_ca_pem oidc_client_id oidc_client_secret provider_config`,
      clients: 'default_role namespace_in_state oidc_response_mode oidc_response_types',
      harmless: 'oidc_client_secret_wo oidc_client_secret_wo_version',
      defaultTrue: 'namespace_in_state',
    },
  ],
  vault_jwt_auth_backend_role: [
    IN_MOUNT,
    {
      trust: `bound_audiences bound_subject bound_claims bound_claims_type disable_bound_claims_parsing user_claim
        user_claim_json_pointer groups_claim claim_mappings allowed_redirect_uris oidc_scopes`,
      lifetime: 'clock_skew_leeway expiration_leeway not_before_leeway max_age',
      clients: 'role_type',
      safety: 'verbose_oidc_logging',
      replacing: 'role_type',
    },
  ],
  vault_kubernetes_auth_backend_config: [
    IN_MOUNT,
    {
      trust: `kubernetes_host kubernetes_ca_cert pem_keys issuer disable_iss_validation disable_local_ca_jwt
        token_reviewer_jwt use_annotations_as_alias_metadata`,
      harmless: 'token_reviewer_jwt_wo token_reviewer_jwt_wo_version',
    },
  ],
  vault_kubernetes_auth_backend_role: [
    IN_MOUNT,
    {
      trust: `audience alias_name_source bound_service_account_names bound_service_account_namespaces
        bound_service_account_namespace_selector`,
    },
  ],
  vault_database_secret_backend_connection: [
    IN_MOUNT,
    {
      elsewhere: 'postgresql',
      trust: `plugin_name plugin_version data connection_url auth_type username password tls_ca tls_certificate private_key
        service_account_json self_managed cassandra couchbase elasticsearch hana influxdb mongodb mongodbatlas mssql mysql
        mysql_aurora mysql_legacy mysql_rds oracle redis redis_elasticache redshift snowflake`,
      rights: 'allowed_roles root_rotation_statements',
      lifetime: 'rotation_period rotation_schedule rotation_window',
      clients: 'username_template',
      safety: `verify_connection password_policy password_authentication disable_escaping disable_automated_rotation
        skip_static_role_import_rotation`,
      harmless: 'password_wo password_wo_version max_open_connections max_idle_connections max_connection_lifetime',
      defaultTrue: 'verify_connection',
    },
  ],
  vault_database_secret_backend_role: [
    IN_MOUNT,
    {
      rights: 'db_name creation_statements renew_statements revocation_statements rollback_statements',
      lifetime: 'default_ttl max_ttl',
      clients: 'credential_type credential_config',
      replacing: 'db_name',
    },
  ],
  vault_pki_secret_backend_root_cert: [
    IN_MOUNT,
    { trust: `${ROOT_CERTIFICATE} signature_bits`, lifetime: 'ttl not_after', replacing: ROOT_CERTIFICATE },
  ],
  vault_pki_secret_backend_role: [
    IN_MOUNT,
    {
      rights: `allow_any_name allow_bare_domains allow_glob_domains allow_ip_sans allow_localhost allow_subdomains
        allow_wildcard_certificates allowed_domains allowed_domains_template allowed_other_sans allowed_serial_numbers
        allowed_uri_sans allowed_uri_sans_template allowed_user_ids cn_validations enforce_hostnames server_flag client_flag
        code_signing_flag email_protection_flag key_usage ext_key_usage ext_key_usage_oids policy_identifiers
        policy_identifier`,
      trust: `issuer_ref ${SUBJECT}`,
      lifetime: 'ttl max_ttl not_after not_before_duration',
      clients: `key_type key_bits signature_bits use_pss require_cn use_csr_common_name use_csr_sans serial_number_source
        basic_constraints_valid_for_non_ca`,
      safety: 'no_store no_store_metadata generate_lease',
      defaultTrue: `allow_localhost allow_ip_sans allow_wildcard_certificates enforce_hostnames server_flag client_flag
        require_cn use_csr_common_name use_csr_sans`,
    },
  ],
  vault_pki_secret_backend_config_urls: [
    { clients: 'issuing_certificates crl_distribution_points ocsp_servers enable_templating' },
  ],
  vault_pki_secret_backend_crl_config: [
    IN_MOUNT,
    {
      // They decide for how long a revoked certificate is accepted.
      safety: `disable ocsp_disable expiry ocsp_expiry auto_rebuild auto_rebuild_grace_period enable_delta
        delta_rebuild_interval max_crl_entries cross_cluster_revocation unified_crl unified_crl_on_existing_paths`,
    },
  ],
  vault_pki_secret_backend_config_auto_tidy: [
    {
      harmless: `interval_duration pause_duration min_startup_backoff_duration max_startup_backoff_duration
        maintain_stored_certificate_counts publish_stored_certificate_count_metrics`,
      safety: `enabled safety_buffer issuer_safety_buffer acme_account_safety_buffer revocation_queue_safety_buffer tidy_acme
        tidy_cert_metadata tidy_cert_store tidy_cmpv2_nonce_store tidy_cross_cluster_revoked_certs tidy_expired_issuers
        tidy_move_legacy_ca_bundle tidy_revocation_queue tidy_revoked_cert_issuer_associations tidy_revoked_certs`,
    },
  ],
};

/** Those that the provider marks as sensitive. */
export const SENSITIVE_ARGUMENTS = ['data_json', 'oidc_client_secret', 'token_reviewer_jwt'];

const MEANINGS: readonly Meaning[] = ['trust', 'lifetime', 'clients', 'rights', 'safety', 'elsewhere', 'harmless'];

export function isKnownType(type: string): boolean {
  return Object.hasOwn(TYPES, type);
}

const namesIn = remembered((cell) => new Set(cell.split(/\s+/)));

function lists(type: string, column: keyof Row, name: string): boolean {
  return [COMMON, ...(TYPES[type] ?? [])].some((row) => namesIn(row[column] ?? '').has(name));
}

/** Undefined for an argument that the table does not have. */
export function meaningOf(type: string, name: string): Meaning | undefined {
  return MEANINGS.find((meaning) => lists(type, meaning, name));
}

export function replacesVaultObject(type: string, name: string): boolean {
  return lists(type, 'replacing', name);
}

export function isTrueByDefault(type: string, name: string): boolean {
  return lists(type, 'defaultTrue', name);
}
