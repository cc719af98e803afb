import { remembered } from '../value/remembered.js';

/** What is lost when a resource is destroyed. */
export type Holding =
  | 'cluster'
  | 'key'
  | 'secret'
  | 'mount'
  | 'database'
  | 'store'
  | 'disk'
  | 'backup'
  | 'images'
  | 'accounts'
  | 'names'
  | 'logs'
  | 'messages'
  | 'code'
  | 'workloads'
  | 'group';

/**
 * Resource types that hold something that cannot be recreated, by provider and by what they hold: the names without the
 * provider, separated by blanks; `*` stands for any characters.
 */
const HOLDINGS: Readonly<Record<string, Partial<Record<Holding, string>>>> = {
  quorate: { cluster: 'cluster seal' },
  aws: {
    key: 'kms_key kms_external_key kms_replica_key acmpca_certificate_authority cloudhsm_v2_cluster',
    secret: 'secretsmanager_secret',
    database:
      'db_instance rds_cluster rds_global_cluster dynamodb_table docdb_cluster docdbelastic_cluster neptune_cluster neptunegraph_graph redshift_cluster redshiftserverless_namespace keyspaces_table timestreamwrite_database timestreamwrite_table timestreaminfluxdb_db_* memorydb_cluster opensearch_domain elasticsearch_domain opensearchserverless_collection qldb_ledger dsql_cluster lightsail_database finspace_kx_database',
    store:
      's3_bucket s3_directory_bucket s3tables_table_bucket s3vectors_vector_bucket lightsail_bucket efs_file_system fsx_*_file_system fsx_*_volume glacier_vault',
    disk: 'ebs_volume lightsail_disk',
    backup:
      'backup_vault backup_logically_air_gapped_vault ebs_snapshot db_snapshot *_cluster_snapshot memorydb_snapshot',
    images: 'ecr_repository ecrpublic_repository codeartifact_domain codeartifact_repository',
    accounts: 'cognito_user_pool organizations_account directory_service_directory workspaces_workspace',
    names: 'route53_zone route53domains_domain',
    logs: 'cloudwatch_log_group cloudtrail_event_data_store',
    messages: 'kinesis_stream msk_cluster msk_serverless_cluster mq_broker',
    code: 'codecommit_repository',
    workloads: 'eks_cluster',
    group:
      'cloudformation_stack cloudformation_stack_set grafana_workspace prometheus_workspace glue_catalog_database sagemaker_domain',
  },
  azurerm: {
    key: 'key_vault key_vault_key key_vault_certificate key_vault_managed_hardware_security_module key_vault_managed_hardware_security_module_key',
    secret: 'key_vault_secret app_configuration',
    database:
      'mssql_server sql_server postgresql_server mysql_server mariadb_server mssql_database sql_database postgresql_database mysql_database mariadb_database postgresql_flexible_server mysql_flexible_server *_flexible_server_database *_flexible_database mssql_managed_instance mssql_managed_database sql_managed_instance sql_managed_database cosmosdb_account cosmosdb_*_database cosmosdb_*_container cosmosdb_*_collection cosmosdb_table cosmosdb_*_graph cosmosdb_*_keyspace cosmosdb_*_cluster mongo_cluster kusto_cluster kusto_database synapse_workspace synapse_sql_pool search_service managed_redis oracle_autonomous_database healthcare_service healthcare_workspace digital_twins_instance',
    store:
      'storage_account storage_container storage_share storage_table storage_data_lake_gen2_filesystem netapp_volume elastic_san elastic_san_volume databricks_workspace machine_learning_workspace',
    disk: 'managed_disk',
    backup:
      'recovery_services_vault data_protection_backup_vault snapshot backup_protected_* data_protection_backup_instance_* netapp_backup_vault netapp_snapshot',
    images: 'container_registry shared_image_gallery',
    accounts: 'subscription',
    names: 'dns_zone private_dns_zone',
    logs: 'log_analytics_workspace application_insights',
    messages: 'eventhub_namespace eventhub servicebus_namespace',
    workloads: 'kubernetes_cluster',
    group:
      'resource_group resource_group_template_deployment api_management data_factory automation_account iothub cognitive_account',
  },
  google: {
    key: 'kms_key_ring kms_crypto_key privateca_ca_pool privateca_certificate_authority',
    secret: 'secret_manager_secret secret_manager_regional_secret',
    database:
      'sql_database sql_database_instance spanner_instance spanner_database bigtable_instance bigtable_table bigquery_dataset bigquery_table firestore_database firebase_database_instance alloydb_cluster healthcare_dataset healthcare_*_store',
    store: 'storage_bucket filestore_instance netapp_volume',
    disk: 'compute_disk compute_region_disk',
    backup: 'compute_snapshot backup_dr_backup_vault netapp_backup_vault',
    images: 'artifact_registry_repository',
    accounts: 'project folder',
    names: 'dns_managed_zone',
    logs: 'logging_*_bucket_config',
    messages: 'managed_kafka_cluster managed_kafka_topic',
    code: 'sourcerepo_repository secure_source_manager_repository',
    workloads: 'container_cluster',
    group: 'apigee_organization composer_environment',
  },
  kubernetes: { disk: 'persistent_volume* persistent_volume_claim*', group: 'namespace namespace_v1' },
  helm: { workloads: 'release' },
  vault: {
    key: 'transit_secret_backend_key pki_secret_backend_root_cert pki_secret_backend_key pki_secret_backend_issuer ssh_secret_backend_ca keymgmt_key managed_keys identity_oidc_key kmip_secret_ca_* transform_transformation',
    secret: 'kv_secret_v2 kv_secret kv_secret_backend_v2 generic_secret',
    mount: 'mount *_secret_backend database_secrets_mount',
    group: 'namespace',
  },
  github: { code: 'repository' },
  gitlab: { code: 'project', group: 'group' },
  azuredevops: { code: 'git_repository', group: 'project' },
  cloudflare: {
    names: 'zone',
    store: 'r2_bucket workers_kv_namespace',
    database: 'd1_database',
    secret: 'secrets_store',
  },
  datadog: { logs: 'logs_index' },
  mongodbatlas: {
    database: 'cluster advanced_cluster flex_cluster serverless_instance federated_database_instance',
    backup: 'cloud_backup_snapshot online_archive',
    group: 'project organization',
  },
  aiven: {
    database:
      'pg mysql opensearch elasticsearch cassandra clickhouse influxdb m3db redis valkey dragonfly alloydbomni pg_database mysql_database clickhouse_database',
    messages: 'kafka kafka_topic',
    group: 'project organization_project',
  },
  neon: { database: 'project branch database' },
  planetscale: { database: 'database branch vitess_branch vitess_keyspace postgres_branch' },
  supabase: { database: 'project branch' },
  confluent: { messages: 'kafka_cluster kafka_topic', group: 'environment', key: 'byok_key' },
  ec: { database: 'deployment *_project' },
  elasticstack: { database: 'elasticsearch_index elasticsearch_data_stream' },
  cockroach: { database: 'cluster database' },
  rediscloud: { database: '*subscription *_database' },
  clickhouse: { database: 'service postgres_service' },
  snowflake: {
    database: 'database schema table hybrid_table iceberg_table stage stage_internal postgres_instance',
    accounts: 'account',
  },
  databricks: { database: 'catalog schema sql_table volume metastore' },
  digitalocean: {
    database: 'database_cluster database_db',
    store: 'spaces_bucket nfs',
    disk: 'volume',
    backup: 'droplet_snapshot volume_snapshot',
    images: 'container_registry',
    names: 'domain',
    messages: 'database_kafka_topic',
    workloads: 'kubernetes_cluster',
  },
  hcloud: { store: 'storage_box', disk: 'volume', backup: 'snapshot', names: 'zone' },
  linode: {
    database: 'database_mysql* database_postgresql*',
    store: 'object_storage_bucket',
    disk: 'volume instance_disk',
    names: 'domain',
    workloads: 'lke_cluster',
  },
  vultr: {
    database: 'database database_db',
    store: 'object_storage object_storage_bucket',
    disk: 'block_storage',
    names: 'dns_domain',
    workloads: 'kubernetes',
  },
  scaleway: {
    key: 'key_manager_key',
    secret: 'secret',
    database:
      'rdb_instance rdb_database sdb_sql_database mongodb_instance redis_cluster datawarehouse_deployment datawarehouse_database',
    store: 'object_bucket file_filesystem',
    disk: 'block_volume instance_volume',
    images: 'registry_namespace',
    names: 'domain_zone',
    workloads: 'k8s_cluster',
  },
  exoscale: {
    database: 'database dbaas dbaas_*_database',
    disk: 'block_storage_volume',
    names: 'domain',
    workloads: 'sks_cluster',
  },
  yandex: {
    key: 'kms_symmetric_key kms_asymmetric_*_key',
    secret: 'lockbox_secret',
    database: 'mdb_*_cluster ydb_database_dedicated ydb_database_serverless',
    store: 'storage_bucket compute_filesystem',
    disk: 'compute_disk',
    images: 'container_registry',
    names: 'dns_zone',
    logs: 'logging_group',
    workloads: 'kubernetes_cluster',
    group: 'resourcemanager_folder resourcemanager_cloud',
  },
  oci: {
    key: 'kms_key kms_vault',
    secret: 'vault_secret',
    database:
      'database_autonomous_database database_db_system mysql_mysql_db_system psql_db_system database_pluggable_database nosql_table',
    store: 'objectstorage_bucket file_storage_file_system',
    disk: 'core_volume core_boot_volume',
    images: 'artifacts_container_repository',
    names: 'dns_zone',
    logs: 'logging_log_group',
    messages: 'streaming_stream',
    workloads: 'containerengine_cluster',
    group: 'identity_compartment',
  },
  alicloud: {
    key: 'kms_key kms_instance',
    secret: 'kms_secret',
    database:
      'db_instance db_database polardb_cluster mongodb_instance kvstore_instance redis_tair_instance gpdb_instance elasticsearch_instance hbase_instance lindorm_instance* ots_instance ots_table',
    store: 'oss_bucket nas_file_system',
    disk: 'disk ecs_disk',
    images: 'cr_repo cr_ee_repo',
    names: 'alidns_domain dns_domain',
    logs: 'log_project log_store',
    messages: 'alikafka_instance alikafka_topic',
    workloads: 'cs_*kubernetes',
    group: 'resource_manager_resource_group',
  },
  ibm: {
    key: 'kms_key kp_key',
    secret: 'sm_*_secret',
    database: 'database cloudant cloudant_database db2',
    store: 'cos_bucket is_share',
    disk: 'is_volume',
    images: 'cr_namespace',
    names: 'dns_zone',
    workloads: 'container_cluster container_vpc_cluster',
    group: 'resource_group',
  },
  openstack: {
    secret: 'keymanager_secret_v1',
    database: 'db_instance_v1 db_database_v1',
    store: 'objectstorage_container_v1 sharedfilesystem_share_v2',
    disk: 'blockstorage_volume_v2 blockstorage_volume_v3',
    names: 'dns_zone_v2',
    group: 'identity_project_v3',
  },
};

/** What a resource of this type holds that cannot be recreated; null when there is nothing like that. */
export const holdingOf = remembered((type): Holding | null => {
  const end = type.indexOf('_');
  const kinds = Object.hasOwn(HOLDINGS, type.slice(0, end)) ? HOLDINGS[type.slice(0, end)] : undefined;
  if (kinds === undefined) return null;
  const name = type.slice(end + 1);
  return (Object.keys(kinds) as Holding[]).find((holding) => isListed(name, kinds[holding] ?? '')) ?? null;
});

/** True for providers that the table above knows. */
export function hasHoldings(provider: string): boolean {
  return Object.hasOwn(HOLDINGS, provider);
}

function isListed(name: string, list: string): boolean {
  return list.split(' ').some((entry) => {
    const [start = '', rest] = entry.split('*');
    if (rest === undefined) return entry === name;
    return name.length >= entry.length - 1 && name.startsWith(start) && name.endsWith(rest);
  });
}
