import { readFileSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { hexSha256 } from '../../lib/checksum.js';
import { outboundTrust } from '../../lib/trusted-cas.js';
import { openBucket } from '../../object-storage/open.js';
import type { AuditScheme, AuditShipping, IdentityDocument } from '../../protocol/index.js';
import type { AgentHome } from '../home.js';
import type { AgentLog } from '../log.js';
import type { AgentMemory } from '../state.js';

const POLL_MS = 1_000;
const GATHER_MS = 15_000;

/** The parts of a node that shipping uses. */
export interface Shipping {
  readonly home: AgentHome;
  readonly identity: IdentityDocument;
  readonly memory: AgentMemory;
  readonly log: AgentLog;
}

/** A destination outside the node that takes lines of the audit log. */
export interface AuditTarget {
  /** Resolves once the destination has the lines permanently. If it rejects, the same lines are delivered again. */
  deliver(lines: Buffer): Promise<void>;
}

const TARGETS: Record<AuditScheme, (url: string, machineId: string, caFile: string | null) => AuditTarget> = {
  file: (url, machineId) => dirTarget(fileURLToPath(url), machineId),
  s3: (url, machineId) => bucketTarget(new URL(url), machineId),
  unix: (url) => streamTarget(url, () => connect({ path: fileURLToPath(url.replace(/^unix:/, 'file:')) })),
  tcp: (url) => streamTarget(url, () => connect(serverOf(url))),
  tls: (url, _, caFile) =>
    streamTarget(url, () =>
      connectTls({
        ...serverOf(url),
        servername: serverOf(url).host,
        ...(caFile ? { ca: readFileSync(caFile) } : outboundTrust()),
      }),
    ),
};

export function targetOf({ ship_to, ca_file }: AuditShipping, machineId: string): AuditTarget {
  return TARGETS[ship_to.split(':')[0] as AuditScheme](ship_to, machineId, ca_file);
}

/** Milliseconds between two shipments. Object storage charges for every object, so it gets fewer and larger ones. */
export function restOf({ ship_to }: AuditShipping): number {
  return ship_to.startsWith('s3:') ? GATHER_MS : POLL_MS;
}

const ATTEMPTS = 3;
const DIGITS = 12;

/**
 * Object storage, one object per delivery: `<prefix><machine>/<time>-<digest>.log`. The bucket's own settings decide on
 * encryption and expiry; the agent never reads, replaces or deletes an object.
 *
 * @param address `s3://bucket/prefix/?region=region`
 */
function bucketTarget(address: URL, machineId: string): AuditTarget {
  const { hostname, pathname, searchParams } = address;
  const location = {
    bucket: hostname,
    region: searchParams.get('region') ?? '',
    endpoint: searchParams.get('endpoint'),
    credentials_file: null,
  };
  return {
    deliver: async (lines) => {
      const digest = hexSha256(lines).slice(0, DIGITS);
      const key = `${pathname.slice(1)}${machineId}/${new Date().toISOString()}-${digest}.log`;
      const bucket = openBucket(location, ATTEMPTS);
      await bucket.put(key, lines).finally(() => bucket.close());
    },
  };
}

/** One file per machine, in a directory that is not on the node's own disk. The directory's owner rotates the files. */
function dirTarget(dir: string, machineId: string): AuditTarget {
  return {
    deliver: async (lines) => {
      await mkdir(dir, { recursive: true, mode: 0o750 });
      const file = await open(join(dir, `${machineId}.log`), 'a', 0o640);
      try {
        await file.appendFile(lines);
        await file.datasync();
      } finally {
        await file.close();
      }
    },
  };
}

/** Time limit for connecting, sending the lines, and the server closing its end. */
const DEADLINE_MS = 10_000;

/**
 * A server that reads lines from a stream. Each batch has its own connection, and counts as delivered when the server
 * closes its end after ours: bytes that a kernel accepted may never have been read.
 */
function streamTarget(address: string, dial: () => Socket): AuditTarget {
  return {
    deliver: (lines) =>
      new Promise<void>((resolve, reject) => {
        const socket = dial();
        const late = setTimeout(
          () => socket.destroy(new Error(`${address} did not accept the lines within ${DEADLINE_MS / 1000} s`)),
          DEADLINE_MS,
        );
        let ended = false;
        socket
          .once('end', () => {
            ended = true;
          })
          .once('error', reject)
          .once('close', () => {
            clearTimeout(late);
            if (ended) resolve();
            else reject(new Error(`${address} closed the connection`));
          })
          .resume()
          .end(lines);
      }),
  };
}

function serverOf(url: string) {
  const { hostname, port } = new URL(url);
  return { host: hostname, port: Number(port) };
}
