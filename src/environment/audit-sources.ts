// How the part of an audit log that is not archived gets from a machine to the workstation.
import { basename } from 'node:path';
import { AuditClient } from '../channel/index.js';
import { AUDIT_DEVICE } from '../engine/index.js';
import { promptly } from '../lib/index.js';
import { AUDIT_FILE_BYTES, type AuditFile, type AuditOrigin, auditFileOf } from '../schema/index.js';
import type { Environment } from './environment.js';

/** An agent keeps eight rotated files, and two more while it may not delete any. */
const ROTATED = 10;
/** The size of those eight. From then on, a rotation deletes the oldest lines. */
export const FULL_LOG_BYTES = 8 * 32 * 1024 ** 2;
/** For one file of 32 MiB. A disk that hangs never answers. */
const READ_MS = 120_000;
const NEWLINE = 0x0a;

/** The lines that only one machine has. */
export interface UnarchivedAudit {
  /** `disk` yields the whole log: only the agent knows what is archived. */
  readonly from: 'agent' | 'disk';
  readonly files: AsyncIterable<AuditFile>;
}

interface AuditSource {
  readonly id: string;
  readonly isRunning: boolean;
  /** Whether its agent first archives what it can. @default false */
  readonly archives?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Asks the machine's agent, and else the platform for its disk.
 *
 * @returns null where the disk cannot be reached, if the machine has stopped or its agent is from an earlier version
 * @throws the agent's failure where the disk cannot be reached
 */
export async function unarchivedAudit(
  environment: Pick<Environment, 'name' | 'platformClient'>,
  { id, isRunning, archives, signal }: AuditSource,
): Promise<UnarchivedAudit | null> {
  const client = await environment.platformClient();
  const auditFile = client.auditFile?.bind(client);
  const ask = async () => {
    const agent = new AuditClient(await client.channel(id));
    if (archives) await agent.archive(signal);
    return await agent.unarchived(signal);
  };
  const turnToDisk = (error: unknown) => {
    if (!auditFile) throw error;
    return null;
  };
  const files = isRunning ? await ask().catch(turnToDisk) : null;
  if (files) return { from: 'agent', files };
  if (!auditFile) return null;
  const read = (name: string) => {
    const bounded = AbortSignal.any([AbortSignal.timeout(READ_MS), ...(signal ? [signal] : [])]);
    return promptly(bounded, () => auditFile(id, name, bounded));
  };
  return { from: 'disk', files: filesOnDisk(read, { environment: environment.name, node: id }) };
}

/**
 * Newest first: a rotation moves each file to a name that is read later, so it can repeat lines, but not hide any.
 */
async function* filesOnDisk(read: (name: string) => Promise<Buffer>, origin: AuditOrigin): AsyncGenerator<AuditFile> {
  const log = basename(AUDIT_DEVICE.file);
  for (let number = 0; number <= ROTATED; number += 1) {
    const bytes = await read(number === 0 ? log : `${log}.${number}`);
    for (const lines of inPieces(bytes, AUDIT_FILE_BYTES)) yield await auditFileOf(lines, origin);
  }
}

/** The complete lines, in pieces of at most so many bytes, or of one longer line. */
export function* inPieces(bytes: Buffer, most: number): Generator<Buffer> {
  for (let rest = bytes; ; ) {
    const end = rest.subarray(0, most).lastIndexOf(NEWLINE) + 1 || rest.indexOf(NEWLINE) + 1;
    if (end === 0) return;
    yield rest.subarray(0, end);
    rest = rest.subarray(end);
  }
}
