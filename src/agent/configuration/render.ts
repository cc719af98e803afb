import Handlebars from 'handlebars';
import { AUDIT_DEVICE } from '../../engine/audit-device.js';
import { nodeCapabilities } from '../../engine/node-capabilities.js';
import { hclString, type PeerStanza, pluginStanzas, type SealSecrets, sealStanza } from '../../engine/stanzas.js';
import {
  apiAddrOf,
  hostPortOf,
  type IdentityDocument,
  type ImagePlugin,
  isOwnTransit,
  type ListenerMode,
  listenerOf,
  type PortName,
  REDIRECTED_FROM,
  RELAY_PORT,
  type RuntimeConfiguration,
  refusesRedirects,
  type SealKey,
} from '../../protocol/index.js';
import { type AgentHome, CEREMONY_SOCKET } from '../home.js';
import { directListenerSettings, relayListenerSettings } from './listener-settings.js';

/** Everything that the engine's configuration depends on. */
export interface EngineConfigurationInput {
  readonly home: AgentHome;
  readonly identity: IdentityDocument;
  readonly configuration: RuntimeConfiguration;
  readonly listener: ListenerMode;
  readonly sealToken: string | undefined;
  /** Of a static seal, the one in use first. */
  readonly sealKeys: readonly SealKey[];
  /** Of a peer seal. @default its keys were not delivered */
  readonly peerStanza?: PeerStanza | undefined;
  /** Endpoints that Vault 2 opens to callers without a token; null for none. */
  readonly open: string | null;
  /** For the key service of the seal, as the operator stored them. @default none were delivered */
  readonly sealCredentials?: string | undefined;
  /** Whether no other node may reach the engine's cluster port, and `sys/raw` exists. @default false */
  readonly apart?: boolean;
  /** The plugins in the machine's image, with absolute paths. @default none */
  readonly plugins?: readonly ImagePlugin[];
  /** Whether every response closes its connection. @default false */
  readonly closesConnections?: boolean;
  /** Whether the leader's `api_addr` leads elsewhere than to its agent. @default false */
  readonly leaderBypassesAgent?: boolean;
}

/** An agent has one template, and renders it several times while leadership moves. */
let compiled: { readonly template: string; readonly render: Handlebars.TemplateDelegate } | undefined;

/**
 * Renders the engine's HCL from its template. Strict: a name that the template uses and the input lacks is an error.
 *
 * @throws Error when the secret of the configured seal was not delivered: a token for transit, the key of a static seal,
 *   the credentials that a key service's seal names.
 */
export function renderEngineConfiguration(template: string, input: EngineConfigurationInput): string {
  if (compiled?.template !== template)
    compiled = { template, render: Handlebars.compile(template, { strict: true, noEscape: true }) };
  return compiled.render(context(input), { helpers: { quote } });
}

function quote(value: unknown): string {
  // Handlebars' strict mode does not check the arguments of helpers.
  if (typeof value !== 'string') throw new Error(`the template quotes ${typeof value}, expected a text that exists`);
  return hclString(value);
}

function context(input: EngineConfigurationInput): Record<string, unknown> {
  const { home, identity, configuration, listener, plugins = [] } = input;
  const { max_entry_size: size, additions = {} } = configuration;
  const { auditByApi, ceremoniesByListener } = nodeCapabilities(configuration.engine);
  const at = (name: PortName) => hostPortOf(identity.address, name);
  const clients = identity.services?.listener;
  const hasPlainLoopback = identity.services?.loopback_listener?.tls === false;
  const loopbackPort = listenerOf(identity.address, 'loopback').port;
  const proxiedFrom = [REDIRECTED_FROM, ...(additions.proxied_from ?? [])].join(',');
  const direct = directListenerSettings(additions.listener, {
    closesConnections: input.closesConnections ?? false,
    refusesRedirects: refusesRedirects(clients) || input.leaderBypassesAgent === true,
  });
  return {
    cluster_name: configuration.cluster_name,
    api_addr: apiAddrOf(identity.address, clients),
    proxied_from: proxiedFrom,
    names_proxied_from: clients ? proxiedFrom : additions.proxied_from?.join(','),
    log_level: additions.log_level ?? 'info',
    tls_min_version: additions.tls_min_version ?? 'tls12',
    added: { ...additions, listener: direct },
    relay: listener === 'public' ? relayListener(input) : undefined,
    cluster_addr: `https://${at('cluster')}`,
    listen: at('api'),
    cluster_listen: input.apart ? '127.0.0.1:0' : at('cluster'),
    apart: input.apart,
    ui: configuration.ui,
    forward_reads: configuration.standby_reads === false,
    max_entry_size: size,
    // OpenBao writes secrets in transactions, whose own limit is eight entries by default.
    max_transaction_size: configuration.engine.name === 'openbao' && size !== undefined ? 8 * size : undefined,
    plugins: pluginStanzas(plugins),
    data: home.data,
    node_id: identity.machine_id,
    performance_multiplier: configuration.performance_multiplier,
    autopilot_interval: `${configuration.autopilot_interval_ms}ms`,
    peers: retryJoin(input),
    closed: listener === 'closed',
    named: (configuration.named || clients) && listener === 'public' ? at('named') : undefined,
    loopback: hasPlainLoopback && listener === 'public' ? `127.0.0.1:${loopbackPort}` : undefined,
    names_file: clients?.tls_cert_file === null ? undefined : home.tls.names,
    ceremony_socket: ceremoniesByListener ? CEREMONY_SOCKET : undefined,
    open: input.open,
    certificate_file: home.tls.certificate,
    key_file: home.tls.key,
    server_ca_file: home.tls.serverCa,
    door_certificate_file: home.tls.doorCertificate,
    audit: auditByApi ? undefined : AUDIT_DEVICE,
    seals: sealStanzas(input),
  };
}

/** The listener behind the agent's port for redirected clients. It has the certificate that they expect at `api_addr`. */
function relayListener({ home, identity, configuration }: EngineConfigurationInput) {
  const clients = identity.services?.listener;
  const { certificate, key } = clients ? { certificate: home.tls.names, key: home.tls.names } : home.tls;
  return {
    address: hostPortOf(identity.address, RELAY_PORT),
    tls: clients?.tls_cert_file === null ? undefined : { certificate, key },
    settings: relayListenerSettings(configuration.additions?.listener),
  };
}

/**
 * Empty before the node is a member: with a list of peers the engine would join by itself, before the deploy says so.
 */
function retryJoin({ configuration, identity, listener }: EngineConfigurationInput): { api_addr: string }[] {
  if (listener === 'closed') return [];
  return configuration.peers
    .filter((peer) => peer.id !== identity.machine_id)
    .map((peer) => ({ api_addr: `https://${hostPortOf(peer.address, 'api')}` }));
}

/**
 * The node's seal stanzas: none for Shamir, one for an auto-seal. While the cluster leaves another auto-seal, that one
 * is added as a disabled stanza, except on a node that never got a token for it and so has nothing to migrate.
 */
function sealStanzas(input: EngineConfigurationInput): readonly string[] {
  const { configuration, sealToken } = input;
  const { seal, former_seal: former } = configuration;
  if (isOwnTransit(seal) && !sealToken) {
    throw new Error('the seal is transit and no token for it was delivered to this node');
  }
  const secrets = sealSecretsOf(input);
  const leaves = former !== undefined && former.type !== seal.type && (!isOwnTransit(former) || sealToken);
  return [sealStanza(seal, secrets), leaves ? sealStanza(former, secrets, true) : ''].filter((text) => text !== '');
}

/** The secrets that a node has for its seals. */
export type DeliveredSecrets = Pick<
  EngineConfigurationInput,
  'sealToken' | 'sealKeys' | 'peerStanza' | 'sealCredentials'
>;

export function sealSecretsOf({ home, ...input }: DeliveredSecrets & { readonly home: AgentHome }): SealSecrets {
  return {
    token: input.sealToken,
    serverCa: home.tls.serverCa,
    sealCa: home.tls.sealCa,
    keys: input.sealKeys,
    peers: input.peerStanza,
    credentials: { text: input.sealCredentials, file: home.sealCredentials },
  };
}
