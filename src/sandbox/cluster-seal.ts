import { existsSync } from 'node:fs';
import { hclString, type PeerStanza, pluginStanzas, sealStanza } from '../engine/index.js';
import { type ImagePlugin, isOwnTransit, QuorateError, type SealConfiguration, type SealKey } from '../schema/index.js';

/** Files of the copy's engine. */
export interface CopyFiles {
  readonly data: string;
  readonly certificate: string;
  readonly key: string;
  readonly serverCa: string;
}

/** What a copy needs for its seal beside the configuration. */
export interface SealNeeds {
  /** For a transit seal. */
  readonly token: string | undefined;
  /** Of a static seal. */
  readonly keys: readonly SealKey[];
  /** Of a peer seal. @default the copy has another */
  readonly peers?: PeerStanza | undefined;
  /** Plugins of the engine, with absolute paths. @default none */
  readonly plugins?: readonly ImagePlugin[];
}

export const COPY_ADDRESS = '127.0.0.1';

/** Whether the copy has the seal of the original, is leaving it for Shamir, or has left it and knows no other. */
export type CopySeal = 'original' | 'leaving' | 'left';

/** The configuration of a copy: a single node without peers. */
export function copyConfiguration(
  seal: SealConfiguration,
  needs: SealNeeds,
  ports: { readonly api: number; readonly cluster: number },
  files: CopyFiles,
  state: CopySeal = 'original',
): string {
  return [
    `api_addr = "https://${COPY_ADDRESS}:${ports.api}"`,
    `cluster_addr = "https://${COPY_ADDRESS}:${ports.cluster}"`,
    'disable_mlock = true',
    'ui = false',
    `storage "raft" {\n  path = ${hclString(files.data)}\n  node_id = "drill"\n  performance_multiplier = 1\n}`,
    `listener "tcp" {\n  address = "${COPY_ADDRESS}:${ports.api}"\n  cluster_address = "${COPY_ADDRESS}:${ports.cluster}"\n  tls_cert_file = ${hclString(files.certificate)}\n  tls_key_file = ${hclString(files.key)}\n  http_read_timeout = "30m"\n}`,
    pluginStanzas(needs.plugins ?? []),
    state === 'left' ? '' : sealStanza(seal, { ...needs, serverCa: files.serverCa }, state === 'leaving'),
    '',
  ].join('\n');
}

/** @throws QuorateError `QRT-FENCE` for a seal that only the machines may use */
export function assertUsable(seal: SealConfiguration): void {
  if (seal.type === 'shamir' || isOwnTransit(seal) || seal.type === 'static' || seal.type === 'peers') return;
  if (seal.type === 'awskms' && seal.credentials_file !== undefined && existsSync(seal.credentials_file)) return;
  throw new QuorateError(
    'QRT-FENCE',
    `a copy on this computer cannot use the key of ${seal.type}: only the machines have access to it`,
    'It can use the transit server of a lab, a static or peer seal, and awskms with a credentialsFile that is on this computer, too. For another seal, restore the snapshot in a separate account whose network reaches only the key service.',
  );
}

/** The one address outside of the fence that the copy needs; null for Shamir. */
export function sealEndpoint(seal: SealConfiguration): { readonly address: string; readonly port: number } | null {
  const url = sealUrl(seal);
  if (url === null) return null;
  const { hostname, port, protocol } = new URL(url);
  return { address: hostname, port: Number(port || (protocol === 'http:' ? 80 : 443)) };
}

function sealUrl(seal: SealConfiguration): string | null {
  if (seal.type === 'transit') return seal.address;
  return seal.type === 'awskms' ? (seal.endpoint ?? `https://kms.${seal.region}.amazonaws.com`) : null;
}
