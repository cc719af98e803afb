import { maskShapes, sealSecretId, unixLineEnds, WRAPPING_PACKAGES } from '../schema/index.js';
import { type PeerSealProps, peerOptions } from './seal-peers.js';

/** A transit key in an existing Vault or OpenBao. */
export interface TransitSealProps {
  /** `https://host:port`, as the nodes reach it. */
  readonly address: string;
  readonly keyName: string;
  /** @default 'transit' */
  readonly mountPath?: string;
  /** @default the root namespace */
  readonly namespace?: string;
  /**
   * CA certificates that verify the server, as PEM text.
   * @default those that the machines trust
   */
  readonly caCert?: string;
  /**
   * Name under which `quorate keys credentials` has stored the token. It must be a periodic orphan token that may
   * encrypt and decrypt with the key; the nodes renew it. A new name gives the nodes another token.
   * @default '1'
   */
  readonly credentialsId?: string;
}

/** A key in AWS KMS. */
export interface AwsKmsProps {
  /** Id, alias or ARN of the key. The nodes need permission to encrypt and decrypt with it and to describe it. */
  readonly keyId: string;
  readonly region: string;
  /**
   * URL of the KMS server, if it is not Amazon's.
   * @default Amazon KMS of the region
   */
  readonly endpoint?: string;
  /**
   * Absolute path, on the machines, of an AWS credentials file.
   * @default the role of the machine
   */
  readonly credentialsFile?: string;
  /**
   * Name under which `quorate keys credentials` has stored an AWS credentials file with a `[default]` profile. A new
   * name gives the nodes another file.
   * @default `credentialsFile`, or the role of the machine
   */
  readonly credentialsId?: string;
}

/** A key in Azure Key Vault. */
export interface AzureKeyVaultProps {
  readonly tenantId: string;
  readonly vaultName: string;
  /** Name of an RSA key. */
  readonly keyName: string;
  /**
   * Client id of the application whose secret the nodes have, or of the managed identity to use.
   * @default the only managed identity of the machine
   */
  readonly clientId?: string;
  /**
   * Name under which `quorate keys credentials` has stored the application's client secret. A new name gives the nodes
   * another secret.
   * @default none: the managed identity of the machine is used
   */
  readonly credentialsId?: string;
  /**
   * The Azure cloud of the vault.
   * @default 'AZUREPUBLICCLOUD'
   */
  readonly environment?: 'AZUREPUBLICCLOUD' | 'AZUREUSGOVERNMENTCLOUD' | 'AZURECHINACLOUD';
  /**
   * DNS suffix of the vault, without a scheme: `managedhsm.azure.net` for a managed HSM.
   * @default that of key vaults in the environment, `vault.azure.net` in the public one
   */
  readonly resource?: string;
}

/** A key in Google Cloud KMS. */
export interface GcpCkmsProps {
  readonly project: string;
  readonly region: string;
  readonly keyRing: string;
  readonly cryptoKey: string;
  /**
   * Name under which `quorate keys credentials` has stored the key file (JSON) of a service account. A new name gives
   * the nodes another file.
   * @default none: the service account of the machine is used
   */
  readonly credentialsId?: string;
}

/** A key in a hardware security module. */
export interface Pkcs11Props {
  /** Absolute path, on the machines, of the module's PKCS#11 library. */
  readonly lib: string;
  readonly tokenLabel: string;
  readonly keyLabel: string;
  /** The hash of RSA-OAEP, for an RSA key. SoftHSM 2.6 has only `sha1`. @default 'sha256' */
  readonly rsaOaepHash?: 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512';
  /**
   * Name under which `quorate keys credentials` has stored the PIN. A new name gives the nodes another PIN.
   * @default '1'
   */
  readonly credentialsId?: string;
}

/** A key that is stored on the nodes. */
export interface StaticSealProps {
  /**
   * Name of the key. The deploy creates a key for each new name; a new name rotates the key.
   * @default '1'
   */
  readonly keyId?: string;
}

type Options = Readonly<Record<string, string>>;

function credentialsOf(id: string | undefined): Options {
  if (id === undefined) return {};
  if (sealSecretId.safeParse(id).success) return { credentials_id: id };
  throw new Error(`A credentialsId has letters, digits, . _ and -, received '${id}'`);
}

function transitOptions(server: TransitSealProps): Options {
  const { address, keyName, mountPath = 'transit', namespace, caCert, credentialsId = '1' } = server;
  // None of these errors quotes a value: it might be the secret.
  if ('token' in server) {
    throw new Error("Terraform's state would hold a token in the stack: store it with `quorate keys credentials ENV`");
  }
  if (!/^https:\/\/[^/@\s?#]+\/?$/.test(address) || !keyName) {
    throw new Error(
      "A transit server needs keyName and an address without a login or path, for example 'https://vault.example.com:8200'",
    );
  }
  if (caCert !== undefined && (!caCert.includes('-----BEGIN CERTIFICATE-----') || maskShapes(caCert) !== caCert)) {
    throw new Error("caCert is PEM text with certificates and no key, for example readFileSync('ca.pem', 'utf8')");
  }
  return {
    address,
    key_name: keyName,
    mount_path: mountPath,
    ...(namespace && { namespace }),
    ...(caCert && { ca_cert: unixLineEnds(caCert) }),
    ...credentialsOf(credentialsId),
  };
}

/**
 * How the cluster's root key is protected. With any seal but Shamir, nodes unseal automatically. Never lose the key of
 * such a seal: without it, neither the cluster nor any of its snapshots can be opened again.
 *
 * @example
 * Seal.transit();
 * Seal.awsKms({ keyId: 'alias/vault', region: 'eu-west-1' });
 */
export class Seal {
  /**
   * A transit key in an existing server. Without an argument, in the local platform's own seal server, which is
   * the default of `Platform.local()`.
   */
  static transit(server?: TransitSealProps): Seal {
    return new Seal('transit', server && transitOptions(server));
  }

  /** Unseal shares held by people (in a lab, by the lab's own key). They are needed whenever a node restarts. */
  static shamir(): Seal {
    return new Seal('shamir');
  }

  /**
   * A key on every node (OpenBao 2.4 and later): nodes unseal automatically, without any server. Anybody with one
   * node's disk can read the data, so use it only in labs or on encrypted disks.
   */
  static static({ keyId = '1' }: StaticSealProps = {}): Seal {
    if (!sealSecretId.safeParse(keyId).success) {
      throw new Error(`A keyId has letters, digits, . _ and -, received '${keyId}'`);
    }
    return new Seal('static', { key_id: keyId });
  }

  /**
   * A key that exists only in the nodes' memory: a node that starts gets it from the others, and it is rotated when
   * a server leaves. Needs no key service, and a disk alone opens nothing. When all nodes were off at once, `quorate
   * unseal` brings the key back, from the environment's store or from the shares of its holders. With `tpm` or
   * `hsm`, each node also keeps a wrapped copy on its disk, and the cluster comes back by itself.
   *
   * @throws Error when both are set, or a property of `hsm` is invalid
   */
  static peers(props: PeerSealProps = {}): Seal {
    return new Seal('peers', peerOptions(props));
  }

  /** A key in AWS KMS. */
  static awsKms({ keyId, region, endpoint, credentialsFile, credentialsId }: AwsKmsProps): Seal {
    if (credentialsFile !== undefined && credentialsId !== undefined) {
      throw new Error('A key in AWS KMS takes credentialsId or credentialsFile, received both');
    }
    if (endpoint !== undefined && !URL.canParse(endpoint)) {
      throw new Error(`An endpoint is a URL, for example 'https://kms.example.net', received '${endpoint}'`);
    }
    if (credentialsFile !== undefined && !credentialsFile.startsWith('/')) {
      throw new Error(`A credentialsFile is an absolute path on the machines, received '${credentialsFile}'`);
    }
    return new Seal('awskms', {
      kms_key_id: keyId,
      region,
      ...(endpoint && { endpoint }),
      ...(credentialsFile && { credentials_file: credentialsFile }),
      ...credentialsOf(credentialsId),
    });
  }

  /** A key in Azure Key Vault. */
  static azureKeyVault(props: AzureKeyVaultProps): Seal {
    const { tenantId, vaultName, keyName, clientId, credentialsId, environment, resource } = props;
    if (resource !== undefined && !/^[\w.-]+(:\d+)?$/.test(resource)) {
      throw new Error(`A resource is a DNS suffix, for example 'managedhsm.azure.net', received '${resource}'`);
    }
    if (credentialsId !== undefined && !clientId) {
      throw new Error('A client secret belongs to an application: expected its clientId with credentialsId');
    }
    return new Seal('azurekeyvault', {
      tenant_id: tenantId,
      vault_name: vaultName,
      key_name: keyName,
      ...(clientId && { client_id: clientId }),
      ...(environment && { environment }),
      ...(resource && { resource }),
      ...credentialsOf(credentialsId),
    });
  }

  /** A key in Google Cloud KMS. */
  static gcpCkms({ project, region, keyRing, cryptoKey, credentialsId }: GcpCkmsProps): Seal {
    const key = { project, region, key_ring: keyRing, crypto_key: cryptoKey };
    return new Seal('gcpckms', { ...key, ...credentialsOf(credentialsId) });
  }

  /** A key in a hardware security module (OpenBao only; Vault needs its Enterprise edition). */
  static pkcs11({ lib, tokenLabel, keyLabel, rsaOaepHash, credentialsId = '1' }: Pkcs11Props): Seal {
    return new Seal('pkcs11', {
      lib,
      token_label: tokenLabel,
      key_label: keyLabel,
      ...(rsaOaepHash && { rsa_oaep_hash: rsaOaepHash }),
      ...credentialsOf(credentialsId),
    });
  }

  private constructor(
    readonly type: 'shamir' | 'transit' | 'static' | 'peers' | 'awskms' | 'azurekeyvault' | 'gcpckms' | 'pkcs11',
    /** Parameters of the seal type; nothing in them is secret. */
    readonly options: Options = {},
    /** The auto-seal from which the cluster migrates. */
    readonly former: Seal | undefined = undefined,
  ) {}

  /**
   * Debian packages that machines need for it.
   * @internal
   */
  get packages(): readonly string[] {
    return Object.entries(WRAPPING_PACKAGES).flatMap(([wrap, name]) => (wrap === this.options['wrap'] ? name : []));
  }

  /**
   * Specifies the cluster's current auto-seal, so that the next deploy migrates it to Shamir, in place. The old
   * seal's key is needed for the migration, and later to open snapshots from before it. Remove `after` once you need
   * none of these snapshots.
   *
   * @example
   * Seal.shamir().after(Seal.transit());
   */
  after(former: Seal): Seal {
    if (this.type !== 'shamir' || former.type === 'shamir') {
      throw new Error(
        `Only Shamir comes after an auto-seal, received ${this.type} after ${former.type}; to leave Shamir, specify only the new seal`,
      );
    }
    return new Seal(this.type, this.options, former);
  }
}
