// The parts of an engine's configuration that nodes and isolated copies have in common.

import { dirname } from 'node:path';
import {
  commandOf,
  type ImagePlugin,
  isKmsPlugin,
  isOwnTransit,
  SEALS,
  type SealConfiguration,
  type SealKey,
} from '../protocol/index.js';
import { TRANSIT_KEY } from './transit-server.js';

/** An HCL string. `${` is escaped: it would begin an interpolation, in which quotation marks do not end the string. */
export function hclString(value: string): string {
  return JSON.stringify(value).replaceAll('${', '\\u0024{');
}

/**
 * The directory of these plugins, and a stanza for each that reaches a key service; empty without plugins.
 *
 * @param plugins with absolute paths
 */
export function pluginStanzas(plugins: readonly ImagePlugin[]): string {
  const [first] = plugins;
  if (first === undefined) return '';
  const stanzas = plugins
    .filter(isKmsPlugin)
    .map(
      (plugin) =>
        `plugin "kms" ${hclString(plugin.name)} {\n  command   = ${hclString(commandOf(plugin))}\n  sha256sum = ${hclString(plugin.sha256)}\n}`,
    );
  // Else OpenBao would take out of the catalog what the configuration of an adopted cluster has put there.
  const catalogue = plugins.every(isKmsPlugin) ? [] : ['plugin_auto_register = false'];
  return [`plugin_directory = ${hclString(dirname(first.file))}`, ...catalogue, ...stanzas].join('\n');
}

/** How an engine gets to the keys of a peer seal: from files, the one that seals first, or through a transit server. */
export type PeerStanza =
  | { readonly type: 'static'; readonly keys: readonly { readonly id: string; readonly file: string }[] }
  | { readonly type: 'transit'; readonly address: string; readonly token: string };

/** What a seal needs beside its configuration. */
export interface SealSecrets {
  /** For a transit seal. */
  readonly token: string | undefined;
  /** File with the CA of the transit server. */
  readonly serverCa: string;
  /** Of a static seal. */
  readonly keys: readonly SealKey[];
  /** Of a peer seal. @default its keys were not delivered */
  readonly peers?: PeerStanza | undefined;
  /** File with the `ca_cert` of an existing transit server. @default none was written */
  readonly sealCa?: string;
  /** For a key service, and the file that holds them. @default none were delivered */
  readonly credentials?: { readonly text: string | undefined; readonly file: string };
}

/** Options that have another name in the engine's configuration. */
const ENGINE_NAMES: Readonly<Record<string, string>> = { credentials_file: 'shared_creds_filename' };

/**
 * The stanza of a seal; empty for Shamir.
 *
 * @param isDisabled whether the engine is migrating away from this seal
 * @throws Error when the key of a static or peer seal is missing, or the credentials that the seal names
 */
export function sealStanza(seal: SealConfiguration, secrets: SealSecrets, isDisabled = false): string {
  if (seal.type === 'shamir') return '';
  const lines = Object.entries({ ...attributesOf(seal, secrets), ...(isDisabled && { disabled: 'true' }) }).flatMap(
    ([name, value]) => (value === undefined ? [] : `  ${ENGINE_NAMES[name] ?? name} = ${hclString(value)}`),
  );
  const type = (seal.type === 'peers' && secrets.peers?.type) || seal.type;
  return [`seal ${hclString(type)} {`, ...lines, '}'].join('\n');
}

type Attributes = Readonly<Record<string, string | undefined>>;

function attributesOf(
  seal: Attributes & SealConfiguration,
  { token, serverCa, sealCa, keys, peers, credentials }: SealSecrets,
): Attributes {
  if (seal.type === 'peers') return peerSealAttributes(peers);
  if (seal.type === 'static') return staticSealAttributes(seal.key_id, keys);
  const { type, credentials_id, ...options } = seal;
  if (isOwnTransit(seal)) return { ...options, token, tls_ca_cert: serverCa };
  const { secret } = SEALS[type];
  if (!credentials_id || !secret) return options;
  if (!credentials?.text) throw new Error(`the credentials of the seal ${type} were not delivered to this node`);
  const ca = type === 'transit' && { ca_cert: undefined, tls_ca_cert: seal.ca_cert && sealCa };
  return { ...options, [secret.attribute]: secret.as === 'text' ? credentials.text : credentials.file, ...ca };
}

/**
 * The attributes of a static seal. With the previous key, the engine opens a storage that is not sealed with the present
 * one yet.
 *
 * @throws Error when the key with this id was not delivered
 */
function staticSealAttributes(id: string, keys: readonly SealKey[]): Readonly<Record<string, string>> {
  const current = keys.find((key) => key.id === id);
  const previous = keys.find((key) => key.id !== id);
  if (current === undefined) throw new Error(`the seal is static and its key ${id} was not delivered to this node`);
  return {
    current_key_id: id,
    current_key: current.key,
    ...(previous && { previous_key_id: previous.id, previous_key: previous.key }),
  };
}

function peerSealAttributes(peers: PeerStanza | undefined): Attributes {
  if (peers === undefined) throw new Error('the keys of the peer seal were not delivered to this node');
  if (peers.type === 'transit') {
    return { address: peers.address, token: peers.token, disable_renewal: 'true', ...TRANSIT_KEY };
  }
  const keys = peers.keys.map(({ id, file }) => ({ id, key: `file://${file}` }));
  return staticSealAttributes(keys[0]?.id ?? '', keys);
}
