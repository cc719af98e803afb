import { isIP } from 'node:net';
import * as z from 'zod';
import { logLevel, tlsVersion } from '../protocol/index.js';

const HOUR = 3600;
const TEN_YEARS = 10 * 365 * 24 * HOUR;
const MIB = 1024 ** 2;

const whole = (least: number, most: number, expected: string) =>
  z.number(expected).refine((value) => Number.isInteger(value) && value >= least && value <= most, expected);
const period = whole(1, TEN_YEARS, 'expected one second to ten years');

const server = z.string().regex(/^([\w.-]+|\[[\da-f:]+\]):\d{1,5}$/i, 'expected host:port, for example 127.0.0.1:8125');

/** Networks whose word about a client's address counts. With all of them, every client could claim any address. */
const networks = z
  .array(z.string().refine(isNetwork, 'expected an address or a network such as 10.0.1.0/24, and not all of them (/0)'))
  .min(1, 'expected at least one address or network');

function isNetwork(text: string): boolean {
  const [, address = '', bits = '1'] = /^([^/%]+)(?:\/([1-9]\d*))?$/.exec(text) ?? [];
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128);
}

/** A request waits for every audit device, so only sockets that answer at once: on the machine, or without a connection. */
const auditSocket = z
  .string()
  .regex(
    /^(tcp:\/\/127(\.\d{1,3}){3}:\d{1,5}|udp:\/\/\d{1,3}(\.\d{1,3}){3}:\d{1,5}|unix:\/\/\/[\w./-]+)$/,
    'expected tcp://127.0.0.1:PORT, udp://ADDRESS:PORT or unix:///SOCKET; for another server use Audit.toServer, which no request waits for',
  );

const lockout = z.strictObject({
  threshold: whole(1, 1_000_000, 'expected a whole number from 1').optional(),
  duration: period.optional(),
  counter_reset: period.optional(),
  disabled: z.boolean().optional(),
});

/** What a stack sets in the engine's configuration. Times are in seconds, sizes in bytes. Nothing of it is secret. */
export const engineOptions = z.strictObject({
  cluster_name: z
    .string()
    .regex(/^[ -~]{1,255}$/, 'expected 1 to 255 printable ASCII characters')
    .optional(),
  log_level: logLevel.optional(),
  log_format: z.enum(['standard', 'json']).optional(),
  default_lease_ttl: period.optional(),
  max_lease_ttl: whole(
    HOUR,
    TEN_YEARS,
    'expected one hour to ten years: the token of a restore has to last an hour',
  ).optional(),
  max_request_size: whole(MIB, 1024 * MIB, 'expected 1048576 (1 MiB) to 1073741824 (1 GiB) bytes').optional(),
  max_request_duration: whole(10, HOUR, 'expected ten seconds to one hour').optional(),
  tls_min_version: tlsVersion.optional(),
  telemetry: z
    .strictObject({
      statsd_address: server.optional(),
      statsite_address: server.optional(),
      dogstatsd_address: server.optional(),
      dogstatsd_tags: z.array(z.string().regex(/^[^\s,|]+$/, 'expected name:value')).optional(),
    })
    .optional(),
  forwarded_for: z
    .strictObject({ from: networks, hop_skips: whole(0, 100, 'expected a whole number from 0 to 100').optional() })
    .optional(),
  proxy_protocol: z.strictObject({ from: networks }).optional(),
  user_lockout: z
    .record(z.string().regex(/^(all|approle|ldap|userpass)$/, 'expected all, approle, ldap or userpass'), lockout)
    .optional(),
  response_headers: z
    .record(
      z.string().regex(/^(default|[1-5](xx|\d\d))$/, 'expected default, a status such as 404, or a class such as 4xx'),
      z.record(
        z
          .string()
          .regex(/^(?!x-vault-)[a-z][\w-]*$/i, 'expected the name of a header that does not begin with X-Vault-'),
        z.string().regex(/^[ -~]+$/, 'expected one line of ASCII'),
      ),
    )
    .optional(),
  audit_devices: z
    .record(
      z.string().regex(/^[a-z][a-z0-9-]{0,31}$/, 'expected up to 32 lower-case letters, digits and dashes'),
      z.strictObject({ address: auditSocket }),
    )
    .optional(),
  /** HCL or JSON, as in the engine's own configuration file. */
  configuration: z.string().optional(),
});
export type EngineOptions = z.infer<typeof engineOptions>;
