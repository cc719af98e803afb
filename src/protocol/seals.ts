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

/**
 * What protects a cluster's root key, in the form that nodes get. Nothing in it is secret: credentials come from the
 * machine's own role, or from a file or variables on the machine.
 */
export const sealConfiguration = z.discriminatedUnion('type', [
  z.object({ type: z.literal('shamir') }),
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
  z.object({
    type: z.literal('awskms'),
    region: text,
    kms_key_id: text,
    /** URL of a server other than Amazon's, or of an endpoint in the user's own network. */
    endpoint: text.optional(),
    /** Credentials file on the machine, in the format of the AWS CLI; without one, the machine's role is used. */
    credentials_file: text.optional(),
  }),
  /** The key itself gets to the machines by another way; it is never part of a configuration. */
  z.object({ type: z.literal('static'), key_id: text }),
  /** The keys are in the memory of the nodes, which give them to each other. The rest is a {@link keyWrapping}. */
  z
    .object({ ...hsmKey.partial().shape, type: z.literal('peers'), wrap: z.enum(['tpm', 'hsm']).optional() })
    .refine((seal) => seal.wrap === undefined || keyWrapping.safeParse(seal).success, {
      path: ['lib, token_label, key_id or credentials_id'],
    }),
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
  z.object({
    type: z.literal('gcpckms'),
    project: text,
    region: text,
    key_ring: text,
    crypto_key: text,
    credentials_id: credentialsId,
  }),
  z.object({
    type: z.literal('pkcs11'),
    lib: text,
    token_label: text,
    key_label: text,
    credentials_id: credentialsId,
  }),
]);
export type SealConfiguration = z.infer<typeof sealConfiguration>;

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

/** What protects the cluster's root key. Each type but `peers` is a seal stanza of the engine. */
export const sealType = z.enum([
  'shamir',
  'transit',
  'static',
  'peers',
  'awskms',
  'azurekeyvault',
  'gcpckms',
  'pkcs11',
]);
export type SealType = z.infer<typeof sealType>;
