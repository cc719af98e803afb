import * as z from 'zod';

/** Days for which the archive of the audit log keeps a file. */
export const AUDIT_RETENTION_DAYS = 365;

/** The archive's directory, below the prefix of the snapshots' copies. It is flat, and nodes only add files to it. */
export const AUDIT_ARCHIVE_DIR = 'audit/';

/** Where the audit log is shipped to: a directory, a server that takes lines over a stream, or object storage. */
const DESTINATIONS = {
  file: /^file:\/\/\/.+$/,
  tcp: /^tcp:\/\/[^/:]+:\d{1,5}$/,
  tls: /^tls:\/\/[^/:]+:\d{1,5}$/,
  unix: /^unix:\/\/\/.+$/,
  s3: /^s3:\/\/[^/?]+\/([^?]+\/)?\?region=[\w-]+(&endpoint=\S+)?$/,
};
export type AuditScheme = keyof typeof DESTINATIONS;

/** How a node ships its audit log. Nothing of it is secret. */
export const auditShipping = z.object({
  /** `file:///directory`, `tcp://host:port`, `tls://host:port`, `unix:///socket` or `s3://bucket/prefix/?region=region`. */
  ship_to: z
    .string()
    .refine(
      (url) => Object.values(DESTINATIONS).some((form) => form.test(url)),
      'expected file:///directory, tcp://host:port, tls://host:port, unix:///socket or s3://bucket/prefix/?region=region',
    ),
  /** File with the CAs of a `tls` server, as an absolute path on the machines; null for those that Node trusts. */
  ca_file: z.string().startsWith('/').nullable(),
  /**
   * What a node does when it has no room left for lines that were not shipped: it deletes the oldest, or its engine
   * refuses every request that is audited. Left out: `drop-oldest`.
   */
  when_full: z.enum(['drop-oldest', 'refuse']).optional(),
});
export type AuditShipping = z.infer<typeof auditShipping>;

/** State of the shipping, as the node itself sees it. */
export const auditState = z.object({
  /** Bytes on the node that the destination has not taken yet. */
  pending: z.number(),
  /** When the destination last took lines (ISO 8601). */
  shipped: z.string().nullable(),
  /** How often lines had to be deleted before they were shipped, since the machine was made. */
  gaps: z.number(),
  /** Why the last attempt failed; null when it succeeded. */
  failure: z.object({ at: z.string(), reason: z.string() }).nullable(),
  /**
   * Seconds until the node has no room left if the destination is down, at the rate of the last hour; null while
   * unknown.
   */
  room_s: z.number().nullable().default(null),
  /** What the node does when it has no room left. */
  when_full: z.enum(['drop-oldest', 'refuse']).nullable().default(null),
  /** Whether the engine refuses requests at present, until lines are shipped. */
  refusing: z.boolean().default(false),
});
export type AuditState = z.infer<typeof auditState>;
