import {
  type EngineAdditions,
  type EngineOptions,
  type EngineRelease,
  maskShapes,
  reasonOf,
} from '../../schema/index.js';
import { engineCapabilities } from '../capabilities.js';
import { auditSockets } from './audit-sockets.js';
import { declaredAuditDevices, IN_STATE, ownConfiguration } from './own-configuration.js';
import { isStanza, type Stanza, writeStanza } from './stanza.js';

/** Both the default and the longest lease of both engines, in seconds: 32 days. */
const ENGINE_LEASE = 768 * 3600;

/** Why these options cannot be used, with the fix; null when they can. It quotes no value. */
export function optionsProblem(options: EngineOptions): string | null {
  const secret = Object.entries(options).find(([, value]) => hasSecret(value));
  if (secret) return `${secret[0]} has something that looks like a secret: ${IN_STATE}`;
  const { default_lease_ttl: usual = 0, max_lease_ttl: longest = ENGINE_LEASE } = options;
  if (usual > longest) return `the default lease (${usual} s) exceeds the longest (${longest} s): raise the longest`;
  try {
    ownConfiguration(options.configuration ?? '');
    declaredAuditDevices(options.configuration ?? '');
    return null;
  } catch (error) {
    return `configuration: ${reasonOf(error)}`;
  }
}

function hasSecret(value: unknown): boolean {
  if (typeof value === 'string') return maskShapes(value) !== value;
  return typeof value === 'object' && value !== null && Object.values(value).some(hasSecret);
}

/**
 * What nodes add to their engine's configuration for these options; undefined for nothing.
 *
 * @throws Error for options with a {@link optionsProblem}
 */
export function additionsOf(options: EngineOptions, release: EngineRelease): EngineAdditions | undefined {
  const own = ownConfiguration(options.configuration ?? '');
  const { telemetry: sinks } = options;
  const telemetry = {
    statsd_address: sinks?.statsd_address,
    statsite_address: sinks?.statsite_address,
    dogstatsd_addr: sinks?.dogstatsd_address,
    dogstatsd_tags: sinks?.dogstatsd_tags,
  };
  const additions: EngineAdditions = {
    log_level: options.log_level,
    tls_min_version: options.tls_min_version,
    proxied_from: options.proxy_protocol?.from,
    server: writeStanza({ ...own.server, ...serverOf(options), audit: auditOf(own.server['audit'], options, release) }),
    storage: writeStanza(own.storage, '  '),
    listener: writeStanza({ ...own.listener, ...listenerOf(options) }, '  '),
    telemetry: writeStanza({ ...own.telemetry, ...telemetry }, '  '),
  };
  const given = Object.entries(additions).filter(([, value]) => value !== undefined);
  return given.length === 0 ? undefined : Object.fromEntries(given);
}

function auditOf(own: Stanza[string], options: EngineOptions, release: EngineRelease): Stanza | undefined {
  if (engineCapabilities(release).auditByApi) return undefined;
  const { socket, ...others } = isStanza(own) ? own : ({} as Stanza);
  const sockets = each(auditSockets(options, false), (device) => ({ options: device }));
  return { ...others, socket: { ...(isStanza(socket) && socket), ...sockets } };
}

function serverOf(options: EngineOptions): Stanza {
  const { default_lease_ttl: usual, max_lease_ttl: longest } = options;
  return {
    log_format: options.log_format,
    // An engine does not start if its own default exceeds the longest lease.
    default_lease_ttl: period(usual ?? (longest && Math.min(longest, ENGINE_LEASE))),
    max_lease_ttl: period(longest),
    user_lockout: each(options.user_lockout, ({ threshold, duration, counter_reset, disabled }) => ({
      lockout_threshold: threshold,
      lockout_duration: period(duration),
      lockout_counter_reset: period(counter_reset),
      disable_lockout: disabled,
    })),
  };
}

function listenerOf({ forwarded_for: forwarded, response_headers: headers, ...limits }: EngineOptions): Stanza {
  return {
    max_request_size: limits.max_request_size,
    max_request_duration: period(limits.max_request_duration),
    custom_response_headers: each(headers, (ofStatus) => each(ofStatus, (value) => [value])),
    ...(forwarded && {
      x_forwarded_for_authorized_addrs: forwarded.from.join(','),
      x_forwarded_for_hop_skips: forwarded.hop_skips,
      // Nodes and operators come directly, and without the header.
      x_forwarded_for_reject_not_present: false,
      x_forwarded_for_reject_not_authorized: false,
    }),
  };
}

function period(seconds: number | undefined): string | undefined {
  return seconds === undefined ? undefined : `${seconds}s`;
}

function each<T>(all: Readonly<Record<string, T>> | undefined, change: (one: T) => Stanza[string]): Stanza | undefined {
  return all && Object.fromEntries(Object.entries(all).map(([name, one]) => [name, change(one)]));
}
