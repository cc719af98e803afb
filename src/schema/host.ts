import { isIPv4 } from 'node:net';
import * as z from 'zod';
import { originUrl, serverName, tcpPort } from '../protocol/index.js';

/** A public SSH host key, as in a server's `ssh_host_ed25519_key.pub`. */
export const sshHostKey = z
  .string()
  .regex(
    /^(ssh-ed25519 [A-Za-z0-9+/]{68}|(ssh-rsa|ecdsa-sha2-nistp(256|384|521)) [A-Za-z0-9+/]{100,}={0,2})( .*)?$/,
    'a host key is a line that begins with ssh-ed25519, ecdsa-sha2-nistp… or ssh-rsa',
  );

/** How deploys log in to a server that runs nodes. Nothing in it is secret. */
export const hostLogin = z.object({
  /** Null for the user that `ssh` chooses, from `~/.ssh/config`. */
  user: z
    .string()
    .regex(/^[a-z_][\w.@-]*$/i, 'expected the name of a user')
    .nullable(),
  /** Null for the port that `ssh` chooses. */
  port: tcpPort.nullable(),
  /** The only key that the server may show; null for those in the operator's `known_hosts`. */
  host_key: sshHostKey.nullable(),
  /** File of the private key, relative to the project or to `~/`; null for the SSH agent and the usual files. */
  identity_file: z.string().min(1).nullable(),
});

/** An alias of `~/.ssh/config` need not be a DNS name. */
const ALIAS = /^(?=.*[a-z])\w[\w.-]{0,252}$/i;

const address = z
  .string()
  .refine((text) => isIPv4(text) || ALIAS.test(text), 'expected an IPv4 address, a DNS name or an SSH alias');

/** A server that runs nodes. */
export const host = hostLogin.extend({ address });
export type Host = z.infer<typeof host>;

/** Connections of this group on a server reach the process that listens on the clients' port, and not the node. */
export const UNREDIRECTED_GID = 60_799;

/** What clients expect of servers that have their own certificates, or a proxy that terminates TLS. */
export const clientTls = z.object({
  /** The URL that they use; null for the IP address of any server. */
  url: originUrl.nullable(),
  /** Names that the certificate of every server must have. */
  names: z.array(serverName),
  /** The root certificates that they trust, PEM; null if the stack does not specify them. */
  roots: z.string().nullable(),
});
export type ClientTls = z.infer<typeof clientTls>;

/** How much of its host's resources a machine may use. */
export const machineLimits = z.object({
  /** MiB, 256 or more. */
  memory: z.number().int().min(256),
  /** Processors, 0.1 or more. */
  cpus: z.number().min(0.1),
});
export type MachineLimits = z.infer<typeof machineLimits>;

/** Enough for an engine of a lab and its agent. */
export const DEFAULT_LIMITS: MachineLimits = { memory: 1024, cpus: 1 };
