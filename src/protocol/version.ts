/**
 * Version of the protocol, which an agent reports as `configuration.format`. An agent ignores fields that it does not
 * know, also in the digest that it reports: raise the version with each new field, and tell `asKeptBy` of it.
 *
 * 2 adds `audit.when_full`; 3 `proxy`, and `client_id` and `credentials_id` of seals; 4 `named`; 5 `standby_reads` and
 * `max_entry_size`; 6 `additions`, Azure's `environment` and `resource`, and existing transit servers; 7 snapshot
 * storage with delivered credentials or without Amazon's defaults, and the seal `peers`; 8 its TPM or HSM; 9 `rsa_oaep_hash`;
 * 10 `credentials_id` of AWS KMS.
 */
export const PROTOCOL_VERSION = 10;
