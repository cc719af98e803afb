import type { RuntimeConfiguration } from '../protocol/index.js';

/**
 * Names what opens a cluster's storage, for the manifest of a snapshot: the key of an auto-seal, or the shares of this
 * cluster.
 *
 * @param cluster id of the cluster
 */
export function sealKeyOf(
  seal: RuntimeConfiguration['seal'],
  cluster: string,
): { readonly type: string; readonly key: string } {
  const { type } = seal;
  switch (type) {
    case 'transit':
      return { type, key: `${seal.mount_path}/${seal.key_name}` };
    case 'static':
      return { type, key: seal.key_id };
    case 'peers':
      return { type, key: `keys of ${cluster}` };
    case 'awskms':
      return { type, key: `${seal.region}/${seal.kms_key_id}` };
    case 'azurekeyvault':
      return { type, key: `${seal.vault_name}/${seal.key_name}` };
    case 'gcpckms':
      return { type, key: `${seal.project}/${seal.region}/${seal.key_ring}/${seal.crypto_key}` };
    case 'pkcs11':
      return { type, key: `${seal.token_label}/${seal.key_label}` };
    case 'shamir':
      return { type, key: `shares of ${cluster}` };
  }
}

/**
 * The seal that an engine uses at present. During a seal migration that can still be the former one.
 *
 * @param type the seal's type, as the engine reports it
 */
export function sealInUse(
  { seal, former_seal: former }: Pick<RuntimeConfiguration, 'seal' | 'former_seal'>,
  type: string,
): RuntimeConfiguration['seal'] {
  if (type === 'shamir') return { type };
  return former?.type === type || former?.type === 'peers' ? former : seal;
}
