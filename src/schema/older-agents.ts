import { type RuntimeConfiguration, type SealConfiguration, withoutWrapping } from '../protocol/index.js';

/** Since this version of the protocol agents can keep standbys from answering reads. */
const READS_FORMAT = 5;

/** The configuration without the fields that an agent with this format ignores. */
export function asKeptBy(format: number | undefined, configuration: RuntimeConfiguration): RuntimeConfiguration {
  const has = (since: number) => (format ?? 1) >= since;
  const known = (one: SealConfiguration) => {
    if (one.type === 'awskms' && !has(10)) return { ...one, credentials_id: undefined };
    if (one.type === 'pkcs11' && !has(9)) return { ...one, rsa_oaep_hash: undefined };
    return has(8) ? one : withoutWrapping(has(6) ? one : beforeSix(one));
  };
  const { audit } = configuration;
  const seal = known(configuration.seal);
  const former = configuration.former_seal && known(configuration.former_seal);
  return {
    ...configuration,
    seal,
    ...(former && { former_seal: former }),
    ...(!has(2) && audit !== null && { audit: { ...audit, when_full: undefined } }),
    ...(!has(3) && {
      proxy: undefined,
      seal: withoutCredentials(seal),
      ...(former && { former_seal: withoutCredentials(former) }),
    }),
    ...(!has(4) && { named: undefined }),
    ...(!has(READS_FORMAT) && { standby_reads: undefined, max_entry_size: undefined }),
    ...(!has(6) && { additions: undefined }),
    ...(!has(7) && { snapshots: snapshotsBeforeSeven(configuration.snapshots) }),
  };
}

/** An agent that cannot use the storage makes no copies: failing ones would keep its machine from being replaced. */
function snapshotsBeforeSeven(schedule: RuntimeConfiguration['snapshots']): RuntimeConfiguration['snapshots'] {
  if (!schedule?.storage) return schedule;
  const { credentials_id, ca_cert, server_side_encryption } = schedule.storage;
  return (credentials_id ?? ca_cert ?? server_side_encryption) === undefined
    ? schedule
    : { ...schedule, storage: null };
}

function beforeSix(seal: SealConfiguration): SealConfiguration {
  if (seal.type === 'azurekeyvault') return { ...seal, environment: undefined, resource: undefined };
  if (seal.type !== 'transit') return seal;
  return { type: seal.type, address: seal.address, key_name: seal.key_name, mount_path: seal.mount_path };
}

function withoutCredentials(seal: SealConfiguration): SealConfiguration {
  const { client_id: _, credentials_id: __, ...known } = { client_id: undefined, credentials_id: undefined, ...seal };
  return known;
}
