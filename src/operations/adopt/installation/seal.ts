// An installation's auto-seal in the terms of a stack.
import { posix } from 'node:path';
import type { HostShell } from '../../../drivers/index.js';
import { textOf } from '../../../lib/index.js';
import { type SealType, sealType } from '../../../schema/index.js';
import { type EngineProcess, readFiles, variableOf } from './process.js';
import type { Settings } from './settings.js';

type Sources = Readonly<Record<string, string>>;

/** Where the engines look for each value, in their order: variables in upper case, attributes in lower case. */
const SOURCES: Readonly<Record<SealType, { readonly options: Sources; readonly secrets: Sources } | null>> = {
  shamir: null,
  peers: null,
  transit: {
    options: {
      address: 'address VAULT_ADDR',
      key_name: 'VAULT_TRANSIT_SEAL_KEY_NAME key_name',
      mount_path: 'VAULT_TRANSIT_SEAL_MOUNT_PATH mount_path',
      namespace: 'VAULT_NAMESPACE namespace',
      ca_cert: 'tls_ca_cert VAULT_CACERT',
    },
    secrets: { text: 'token VAULT_TRANSIT_SEAL_TOKEN VAULT_TOKEN' },
  },
  static: {
    options: { key_id: 'BAO_STATIC_SEAL_CURRENT_KEY_ID current_key_id' },
    secrets: { text: 'BAO_STATIC_SEAL_CURRENT_KEY current_key' },
  },
  awskms: {
    options: {
      kms_key_id: 'VAULT_AWSKMS_SEAL_KEY_ID kms_key_id',
      region: 'region AWS_REGION AWS_DEFAULT_REGION',
      endpoint: 'AWS_KMS_ENDPOINT endpoint',
    },
    secrets: {
      id: 'access_key AWS_ACCESS_KEY_ID',
      text: 'secret_key AWS_SECRET_ACCESS_KEY',
      file: 'shared_creds_filename AWS_SHARED_CREDENTIALS_FILE',
    },
  },
  azurekeyvault: {
    options: {
      tenant_id: 'AZURE_TENANT_ID tenant_id',
      vault_name: 'VAULT_AZUREKEYVAULT_VAULT_NAME vault_name',
      key_name: 'VAULT_AZUREKEYVAULT_KEY_NAME key_name',
      client_id: 'AZURE_CLIENT_ID client_id',
      environment: 'AZURE_ENVIRONMENT environment',
      resource: 'AZURE_AD_RESOURCE resource',
    },
    secrets: { text: 'AZURE_CLIENT_SECRET client_secret' },
  },
  gcpckms: {
    options: {
      project: 'GOOGLE_PROJECT project',
      region: 'GOOGLE_REGION region',
      key_ring: 'VAULT_GCPCKMS_SEAL_KEY_RING key_ring',
      crypto_key: 'VAULT_GCPCKMS_SEAL_CRYPTO_KEY crypto_key',
    },
    secrets: { file: 'GOOGLE_CREDENTIALS credentials GOOGLE_APPLICATION_CREDENTIALS' },
  },
  pkcs11: {
    options: {
      lib: 'VAULT_HSM_LIB lib',
      token_label: 'VAULT_HSM_TOKEN_LABEL token_label',
      key_label: 'VAULT_HSM_KEY_LABEL key_label',
      rsa_oaep_hash: 'VAULT_HSM_RSA_OAEP_HASH rsa_oaep_hash',
    },
    secrets: { text: 'VAULT_HSM_PIN pin' },
  },
};

/** Null for a seal without a stanza, and for one that Quorate does not know. */
const sourcesOf = (type: string) => SOURCES[sealType.catch('shamir').parse(type)];

export interface InstalledSeal {
  /** Named as in a `SealConfiguration`. Nothing in them is secret. */
  readonly options: Readonly<Record<string, string>>;
  /** What `quorate keys credentials` takes, or the key of a static seal as base64; undefined if it has none. */
  readonly secret: string | undefined;
}

/** The attributes and variables that {@link readSeal} understands. */
export function sealSources(type: string): string[] {
  const { options = {}, secrets = {} } = sourcesOf(type) ?? {};
  return Object.values({ ...options, ...secrets }).flatMap((names) => names.split(' '));
}

/** Reads the seal from the configuration, the environment, and the files that these name. */
export async function readSeal(
  shell: HostShell,
  type: string,
  settings: Settings,
  process: Pick<EngineProcess, 'env' | 'cwd'>,
): Promise<InstalledSeal> {
  const fileAt = async (path: string) => [...(await readFiles(shell, [posix.resolve(process.cwd, path)])).values()][0];
  const lookUp = (name: string) =>
    /^[A-Z]/.test(name) ? variableOf(process, name) : settings.get(`seal.${type}.${name}`);
  const read = async (sources: Sources = {}) => {
    const found: Record<string, string> = {};
    for (const [name, names] of Object.entries(sources)) {
      const given = names.split(' ').map(lookUp).find(Boolean) ?? '';
      const [, scheme, rest = ''] = /^(?:(env|file):\/\/)?(.*)$/s.exec(given) ?? [];
      const isFile = rest !== '' && (scheme === 'file' || name === 'ca_cert' || name === 'file');
      const value = scheme === 'env' ? process.env[rest] : rest;
      // A path goes into a command, which sudo logs; some put the JSON of a key there instead.
      const bytes = isFile && !/[{\n]/.test(value ?? '') ? await fileAt(value ?? '') : Buffer.from(value ?? '');
      if (bytes?.length)
        found[name] =
          type === 'static' && name === 'text' ? staticKey(bytes) : textOf(bytes, `the seal's ${name}`).trim();
    }
    return found;
  };
  const { ca_cert, ...options } = await read(sourcesOf(type)?.options);
  const { id, text, file } = await read(sourcesOf(type)?.secrets);
  const certificates = ca_cert?.match(/-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-{5}/g)?.join('\n');
  const home =
    type === 'awskms' && !text && !file ? await fileAt(`${process.env['HOME']}/.aws/credentials`) : undefined;
  const profile = id && text && `[default]\naws_access_key_id = ${id}\naws_secret_access_key = ${text}`;
  return {
    options: { ...options, ...(certificates && { ca_cert: `${certificates}\n` }) },
    secret: profile ?? text ?? file ?? home?.toString().trim(),
  };
}

/** OpenBao takes its 32 bytes raw, in hexadecimal or as base64. */
function staticKey(bytes: Buffer): string {
  const text = bytes.toString().trim();
  return (bytes.length === 32 ? bytes : Buffer.from(text, text.length === 64 ? 'hex' : 'base64')).toString('base64');
}
