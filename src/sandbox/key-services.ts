type Attributes = Readonly<Record<string, string | undefined>>;

/** Sign-in service and suffix of vaults, by Azure's environment. */
const AZURE: Readonly<Record<string, readonly [string, string]>> = {
  AZUREPUBLICCLOUD: ['login.microsoftonline.com', 'vault.azure.net'],
  AZUREUSGOVERNMENTCLOUD: ['login.microsoftonline.us', 'vault.usgovcloudapi.net'],
  AZURECHINACLOUD: ['login.chinacloudapi.cn', 'vault.azure.cn'],
};

/**
 * The URLs or hosts that an engine has to reach to use a seal.
 *
 * @param seal the attributes of its stanza
 * @param missing is called for a required attribute that is not set
 */
export function keyServicesOf(type: string, seal: Attributes, missing: (name: string) => never): readonly string[] {
  const need = (name: string) => seal[name] || missing(name);
  switch (type) {
    case 'transit':
      return [need('address')];
    case 'awskms':
      return [
        seal['endpoint'] ?? `kms.${need('region')}.amazonaws.com${need('region').startsWith('cn-') ? '.cn' : ''}`,
      ];
    case 'azurekeyvault': {
      const [signIn, vaults] = AZURE[(seal['environment'] ?? 'AzurePublicCloud').toUpperCase()] ?? [];
      return [signIn ?? missing('a known environment'), `${need('vault_name')}.${seal['resource'] ?? vaults}`];
    }
    case 'gcpckms':
      return ['oauth2.googleapis.com', 'cloudkms.googleapis.com'];
    default:
      return [];
  }
}
