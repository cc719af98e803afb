import * as z from 'zod';

const text = z.string().min(1);

/** Name of a secret of a seal, by which a stack asks for it: a key of a static seal, or credentials. */
export const sealSecretId = z.string().regex(/^[\w.-]{1,64}$/, 'expected letters, digits, . _ and -');

/**
 * Name of the credentials for the key service. They get to the machines by another way; without a name, the machine's
 * own identity is used.
 */
const credentialsId = text.optional();

/** An RSA key pair in an HSM, and the name of its PIN. */
export const hsmKey = z.object({
  wrap: z.literal('hsm'),
  lib: z.string().regex(/^\/[^\0\n]{1,1023}$/),
  token_label: z.string().regex(/^[^\0\n]{1,32}$/),
  key_id: z.string().regex(/^([0-9a-f]{2}){1,64}$/i),
  credentials_id: sealSecretId,
});
export type HsmKey = z.infer<typeof hsmKey>;

/** The hardware that wraps the copy of a peer seal's keys on a node's disk. */
export const keyWrapping = z.discriminatedUnion('wrap', [z.object({ wrap: z.literal('tpm') }), hsmKey]);
export type KeyWrapping = z.infer<typeof keyWrapping>;

type Attributes = Readonly<Record<string, string | undefined>>;

/** Everything that differs between seals. No property is optional, so that none is forgotten for a new seal. */
interface SealProperties<Seal> {
  /** Names the key in the manifest of a snapshot. @param cluster the cluster's id */
  keyName(seal: Seal, cluster: string): string;
  /** The stanza's attribute for its secret, whether that takes the text, a path or a `file://` URL, and what the secret is. */
  readonly secret: { readonly attribute: string; readonly as: 'text' | 'path' | 'url'; readonly holds: string } | null;
  /** The URLs or hosts that the engine has to reach; null if the key is not on the network, and no sandbox can use it. */
  readonly endpoints: ((stanza: Attributes, required: (name: string) => string) => readonly string[]) | null;
  /** For a key service outside the environment: OpenBao's plugin `kms-RELEASE`, and the first version that needs it. */
  readonly plugin: { readonly release: string; readonly neededSince: string } | null;
  /** Which edition of Vault has the seal. */
  readonly vault: 'community' | 'enterprise' | 'none';
  /** What an operator's own cloud login needs to stand in for the machines' identity; null if it cannot. */
  readonly operatorNeeds: string | null;
}

function row<Schema extends z.ZodObject>(schema: Schema, properties: SealProperties<z.infer<Schema>>) {
  return { schema, ...properties };
}

const NO_KEY_SERVICE = {
  secret: null,
  endpoints: () => [],
  plugin: null,
  vault: 'community',
  operatorNeeds: null,
} as const;

/** Sign-in service and suffix of vaults, by Azure's environment. */
const AZURE: Readonly<Record<string, readonly [string, string]>> = {
  AZUREPUBLICCLOUD: ['login.microsoftonline.com', 'vault.azure.net'],
  AZUREUSGOVERNMENTCLOUD: ['login.microsoftonline.us', 'vault.usgovcloudapi.net'],
  AZURECHINACLOUD: ['login.chinacloudapi.cn', 'vault.azure.cn'],
};

const ROWS = {
  shamir: row(z.object({ type: z.literal('shamir') }), {
    ...NO_KEY_SERVICE,
    keyName: (_, cluster) => `shares of ${cluster}`,
  }),
  transit: row(
    z.object({
      type: z.literal('transit'),
      address: text,
      key_name: text,
      mount_path: text,
      /** Name of the token for an existing server; without it, the server is the environment's own. */
      credentials_id: credentialsId,
      namespace: text.optional(),
      /** CAs of an existing server (PEM); without them, those that the machine trusts. */
      ca_cert: text.optional(),
    }),
    {
      keyName: (seal) => `${seal.mount_path}/${seal.key_name}`,
      secret: { attribute: 'token', as: 'text', holds: 'a token that may use the key' },
      endpoints: (_, required) => [required('address')],
      plugin: null,
      vault: 'community',
      operatorNeeds: null,
    },
  ),
  /** The key itself gets to the machines by another way; it is never part of a configuration. */
  static: row(z.object({ type: z.literal('static'), key_id: text }), {
    ...NO_KEY_SERVICE,
    keyName: (seal) => seal.key_id,
    secret: { attribute: 'current_key', as: 'url', holds: 'the key' },
    vault: 'none',
  }),
  /** The keys are in the memory of the nodes, which give them to each other. The rest is a {@link keyWrapping}. */
  peers: row(
    z
      .object({ ...hsmKey.partial().shape, type: z.literal('peers'), wrap: z.enum(['tpm', 'hsm']).optional() })
      .refine((seal) => seal.wrap === undefined || keyWrapping.safeParse(seal).success, {
        path: ['lib, token_label, key_id or credentials_id'],
      }),
    { ...NO_KEY_SERVICE, keyName: (_, cluster) => `keys of ${cluster}` },
  ),
  awskms: row(
    z.object({
      type: z.literal('awskms'),
      region: text,
      kms_key_id: text,
      /** URL of a server other than Amazon's, or of an endpoint in the user's own network. */
      endpoint: text.optional(),
      /** Credentials file on the machine, in the format of the AWS CLI; without one, the machine's role is used. */
      credentials_file: text.optional(),
      credentials_id: credentialsId,
    }),
    {
      keyName: (seal) => `${seal.region}/${seal.kms_key_id}`,
      secret: {
        attribute: 'shared_creds_filename',
        as: 'path',
        holds: 'a [default] profile, as in ~/.aws/credentials',
      },
      endpoints: ({ endpoint, region }, required) => [
        endpoint ?? `kms.${required('region')}.amazonaws.com${region?.startsWith('cn-') ? '.cn' : ''}`,
      ],
      plugin: { release: 'aws', neededSince: '2.7' },
      vault: 'community',
      operatorNeeds: null,
    },
  ),
  azurekeyvault: row(
    z.object({
      type: z.literal('azurekeyvault'),
      tenant_id: text,
      vault_name: text,
      key_name: text,
      /** The application or the managed identity that uses the key. */
      client_id: text.optional(),
      /** Azure's cloud, if it is not the public one. */
      environment: text.optional(),
      /** DNS suffix of the vault, for example that of managed HSMs. */
      resource: text.optional(),
      credentials_id: credentialsId,
    }),
    {
      keyName: (seal) => `${seal.vault_name}/${seal.key_name}`,
      secret: { attribute: 'client_secret', as: 'text', holds: 'the client secret' },
      endpoints: ({ environment = 'AzurePublicCloud', resource }, required) => {
        const [signIn = required('a known environment'), vaults] = AZURE[environment.toUpperCase()] ?? [];
        return [signIn, `${required('vault_name')}.${resource ?? vaults}`];
      },
      plugin: { release: 'azure', neededSince: '2.7' },
      vault: 'community',
      operatorNeeds: 'the role "Key Vault Crypto Service Encryption User" on the key, and a route to the vault',
    },
  ),
  gcpckms: row(
    z.object({
      type: z.literal('gcpckms'),
      project: text,
      region: text,
      key_ring: text,
      crypto_key: text,
      credentials_id: credentialsId,
    }),
    {
      keyName: (seal) => `${seal.project}/${seal.region}/${seal.key_ring}/${seal.crypto_key}`,
      secret: { attribute: 'credentials', as: 'path', holds: 'the JSON key of a service account' },
      endpoints: () => ['oauth2.googleapis.com', 'cloudkms.googleapis.com'],
      plugin: { release: 'gcp', neededSince: '2.7' },
      vault: 'community',
      operatorNeeds: 'roles/cloudkms.cryptoKeyEncrypterDecrypter and roles/cloudkms.viewer on the key',
    },
  ),
  pkcs11: row(
    z.object({
      type: z.literal('pkcs11'),
      lib: text,
      token_label: text,
      key_label: text,
      rsa_oaep_hash: z.enum(['sha1', 'sha224', 'sha256', 'sha384', 'sha512']).optional(),
      credentials_id: credentialsId,
    }),
    {
      keyName: (seal) => `${seal.token_label}/${seal.key_label}`,
      secret: { attribute: 'pin', as: 'text', holds: 'the PIN' },
      endpoints: null,
      plugin: { release: 'pkcs11', neededSince: '2.0' },
      vault: 'enterprise',
      operatorNeeds: null,
    },
  ),
};

/** What protects the cluster's root key. Each type but `peers` is a seal stanza of the engine. */
export type SealType = keyof typeof ROWS;
export const sealType = z.enum(Object.keys(ROWS) as SealType[]);
export const SEALS: Readonly<Record<SealType, SealProperties<SealConfiguration>>> = ROWS;

/** The row of a type that comes from outside; undefined for an unknown one. */
export function sealNamed(type: string): SealProperties<SealConfiguration> | undefined {
  return Object.hasOwn(SEALS, type) ? SEALS[type as SealType] : undefined;
}

type Schema = (typeof ROWS)[SealType]['schema'];
const schemas = Object.values(ROWS).map(({ schema }) => schema) as [Schema, ...Schema[]];

/** A seal in the form that nodes get. Nothing in it is secret. */
export const sealConfiguration = z.discriminatedUnion('type', schemas);
export type SealConfiguration = z.infer<typeof sealConfiguration>;

/** Names what opens the storage of the cluster with this id, for the manifest of a snapshot. */
export function sealKeyOf(seal: SealConfiguration, cluster: string): { readonly type: string; readonly key: string } {
  return { type: seal.type, key: SEALS[seal.type].keyName(seal, cluster) };
}

/** Whether this type of seal has its key in a service or an HSM, and not with the share holders. */
export function needsKeyService(seal: string): boolean {
  return !['shamir', 'peers', 'static'].includes(seal);
}

/** Whether the seal is a key in the environment's own transit server, which gives each node its token. */
export function isOwnTransit(seal: SealConfiguration): boolean {
  return seal.type === 'transit' && seal.credentials_id === undefined;
}

/** Undefined unless it is a peer seal with a TPM or an HSM. */
export function wrappingOf(seal: SealConfiguration | undefined): KeyWrapping | undefined {
  return seal?.type === 'peers' ? keyWrapping.safeParse(seal).data : undefined;
}

/** The seal without its {@link keyWrapping}, which concerns only the agent. */
export function withoutWrapping(seal: SealConfiguration): SealConfiguration {
  return seal.type === 'peers' ? { type: seal.type } : seal;
}

/** A key of a static seal: 32 bytes, as base64. */
export const sealKey = z.object({ id: text, key: text });
export type SealKey = z.infer<typeof sealKey>;
