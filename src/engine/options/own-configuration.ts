import * as z from 'zod';
import type { AuditDevice } from '../client/audit.js';
import { isStanza, readStanza, type Stanza } from './stanza.js';

/** A user's own configuration, by the places to which it is added. */
export interface Sections {
  readonly server: Stanza;
  readonly storage: Stanza;
  readonly listener: Stanza;
  readonly telemetry: Stanza;
}

const OURS = 'Quorate sets it; leave it out';
const NEEDED = 'Quorate cannot run the cluster with it; leave it out';
const option = (name: string, attribute: string) => `use the option ${name} (engine_options.${attribute} in Terraform)`;
const property = (name: string, attribute: string) => `use ${name} of HaCluster (${attribute} in Terraform)`;

/** Keys that users may not set, each with what to do instead. `*` is any end of a name. */
const REFUSED: readonly (readonly [section: string, names: string, fix: string])[] = [
  ['', 'api_addr cluster_addr disable_mlock enable_unauthenticated_access', OURS],
  ['', 'backend ha_backend ha_storage disable_clustering initialize', NEEDED],
  ['', 'seal kms hsm', property('seal', 'seal')],
  ['', 'plugin plugin_directory plugin_auto_* plugin_download_*', property('image.plugins', 'quorate_image.plugins')],
  ['', 'ui', property('ui', 'settings.ui')],
  ['', 'disable_standby_reads', property('standbyReads', 'standby_reads')],
  ['', 'cluster_name', option('clusterName', 'cluster_name')],
  ['', 'log_level', option('logLevel', 'log_level')],
  ['', 'log_format', option('logFormat', 'log_format')],
  ['', 'default_lease_ttl', option('defaultLeaseTtl', 'default_lease_ttl')],
  ['', 'max_lease_ttl', option('maxLeaseTtl', 'max_lease_ttl')],
  ['', 'default_max_request_duration', option('maxRequestDuration', 'max_request_duration')],
  ['', 'user_lockout', option('userLockout', 'user_lockout')],
  ['storage.raft.', 'path node_id retry_join* autopilot_*', OURS],
  ['storage.raft.', 'performance_multiplier', property('performanceMultiplier', 'settings.performance_multiplier')],
  ['storage.raft.', 'max_entry_size max_transaction_size', property('maxEntrySize', 'max_entry_size')],
  ['listener.tcp.', 'address cluster_address http_read_timeout disable_unauthed_*', OURS],
  ['listener.tcp.', 'tls_client_ca_file tls_require_and_verify_client_cert', OURS],
  ['listener.tcp.', 'tls_cert_file tls_key_file tls_acme_*', property('certificate', 'names_certificate')],
  ['listener.tcp.', 'type purpose role tls_disable* chroot_namespace redact_* require_request_header', NEEDED],
  [
    'listener.tcp.',
    'x_forwarded_for_client_cert_*',
    "whoever may send that header could log in with Quorate's own roles; leave it out",
  ],
  ['listener.tcp.', 'x_forwarded_for_reject_*', 'nodes and operators send no such header; leave it out'],
  ['listener.tcp.', 'x_forwarded_for_*', option('forwardedFor', 'forwarded_for')],
  ['listener.tcp.', 'proxy_protocol_*', option('proxyProtocol', 'proxy_protocol')],
  ['listener.tcp.', 'tls_min_version', option('tlsMinVersion', 'tls_min_version')],
  ['listener.tcp.', 'max_request_size', option('maxRequestSize', 'max_request_size')],
  ['listener.tcp.', 'max_request_duration', option('maxRequestDuration', 'max_request_duration')],
  ['listener.tcp.', 'custom_response_headers', option('responseHeaders', 'response_headers')],
  ['listener.tcp.', 'max_json_string_value_length', property('maxEntrySize', 'max_entry_size')],
  ['listener.tcp.telemetry.', 'disallow_metrics metrics_only metrics_path', NEEDED],
  ['telemetry.', 'prometheus_retention_time disable_hostname', OURS],
  ['telemetry.', 'statsd_address statsite_address dogstatsd_*', option('telemetry', 'telemetry')],
];

/** Names of attributes whose text is a secret, whatever it looks like. */
const SECRET = /(^|[_-])(token|password|passphrase|secret|pin|(secret|access|private|api|mac)[_-]?key)$/i;

/** What a secret in the options costs. */
export const IN_STATE = "Terraform's plan and state would hold it; leave it out";

/**
 * Reads a user's own configuration, HCL or JSON.
 *
 * @throws Error that names every key which the user may not set, and quotes no value
 */
export function ownConfiguration(text: string): Sections {
  const all = readStanza(text);
  const refused = refusals(all, '');
  if (refused.length > 0) throw new Error(refused.map(({ path, reason }) => `${path}: ${reason}`).join('. '));
  const { storage, listener, telemetry = {}, ...server } = all;
  if (!isStanza(telemetry)) throw new Error('expected a block: telemetry { … }');
  return { server, storage: only('storage', 'raft', storage), listener: only('listener', 'tcp', listener), telemetry };
}

const scalar = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const auditStanza = z.strictObject({
  description: z.string().default(''),
  local: z.boolean().optional(),
  options: z.record(z.string(), scalar).default({}),
});
const auditStanzas = z.record(z.string(), z.record(z.string().regex(/^(?!quorate-)/), auditStanza));

/** The audit devices in a user's own configuration, by their paths in `sys/audit`. @throws Error for an invalid one */
export function declaredAuditDevices(text: string): Record<string, AuditDevice> {
  const { data } = auditStanzas.safeParse(readStanza(text)['audit'] ?? {});
  if (!data)
    throw new Error('audit: expected audit "TYPE" "PATH" { options { … } }, whose path does not begin with quorate-');
  const devices = Object.entries(data).flatMap(([type, ofType]) =>
    Object.entries(ofType).map(([path, { description, options }]) => [
      path.replace(/\/?$/, '/'),
      { type, description, options },
    ]),
  );
  return Object.fromEntries(devices);
}

/** The keys in a configuration that users may not set. */
export function refusedKeys(text: string) {
  return refusals(readStanza(text), '');
}

function refusals(content: Stanza, section: string): readonly { path: string; reason: string }[] {
  return Object.entries(content).flatMap(([name, value]) => {
    const path = `${section}${name}`;
    const fix = fixFor(section, name);
    if (fix !== undefined) return [{ path, reason: fix }];
    if (isStanza(value)) return refusals(value, `${path}.`);
    return typeof value === 'string' && SECRET.test(name) ? [{ path, reason: `it is a secret: ${IN_STATE}` }] : [];
  });
}

function fixFor(section: string, name: string): string | undefined {
  const rules = REFUSED.filter(([where]) => where === section);
  // Engines ignore the case of names, so `API_ADDR` would pass the rules and still count.
  if (rules.length > 0 && !/^[a-z][a-z0-9_]*$/.test(name)) return 'expected a name in lower case, as in the manual';
  const fits = (rule: string) => (rule.endsWith('*') ? name.startsWith(rule.slice(0, -1)) : name === rule);
  return rules.find(([, names]) => names.split(' ').some(fits))?.[2];
}

/** The content of the one block of this kind that nodes have. */
function only(kind: string, label: string, blocks: Stanza[string] = {}): Stanza {
  if (isStanza(blocks)) {
    const { [label]: content = {}, ...others } = blocks;
    if (isStanza(content) && Object.keys(others).length === 0) return content;
  }
  throw new Error(`${kind}: expected only ${kind} "${label}" { … }, whose content is added to Quorate's own`);
}
