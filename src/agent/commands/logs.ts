import { hexSha256 } from '../../lib/checksum.js';
import { type FilePart, fromFirstLine, readLogFile } from '../../lib/log-file.js';
import { Serializer } from '../../lib/serialize.js';
import { promptly } from '../../lib/wait-until.js';
import { type LogPage, type LogsReply, logLines, logsRequest } from '../../protocol/index.js';
import type { Route } from '../http/router.js';
import type { Node } from '../node.js';

/** The most that is read of one file for a reply. */
const PAGE_BYTES = 512 * 1024;
/** A cursor has a checksum of so many bytes before its offset, which identifies the file after a rotation. */
const ANCHOR_BYTES = 256;
const DISK_MS = 2_000;
const NEWLINE = 0x0a;

/** `GET /v1/logs`: the agent's log from its memory, and the engine's from the disk. Never the audit log. */
export function logsCommand(node: Pick<Node, 'home' | 'log' | 'faults'>): Route['answer'] {
  // A read from a disk that hangs blocks one of the agent's four I/O threads, so only one is begun.
  const reads = new Serializer();
  let isOverdue = false;
  const engineLog = async (lines: number, cursor: string | undefined): Promise<LogPage | null> => {
    if (isOverdue || node.faults.has('disk')) return null;
    const path = node.home.engineLog;
    const read = reads
      .run(() => (cursor === undefined ? lastPage(path, lines) : nextPage(path, cursor)))
      .finally(() => {
        isOverdue = false;
      });
    const deadline = AbortSignal.timeout(DISK_MS);
    return await promptly(deadline, () => read).catch((error: unknown) => {
      if (!deadline.aborted) throw error;
      isOverdue = true;
      return null;
    });
  };
  return async (_, query): Promise<LogsReply> => {
    const { lines, agent, engine } = logsRequest.parse(Object.fromEntries(query));
    return { agent: node.log.recent.page(lines, agent), engine: await engineLog(lines, engine) };
  };
}

const EMPTY: FilePart = { start: 0, bytes: Buffer.alloc(0) };

/** The last lines of the engine's log. */
export async function lastPage(path: string, count: number): Promise<LogPage> {
  const part = completeLines((await readLogFile(path, PAGE_BYTES)) ?? EMPTY);
  const lines = logLines(fromFirstLine(part));
  const rotated = lines.length < count && part.start === 0 ? await readLogFile(`${path}.1`, PAGE_BYTES) : null;
  return { lines: [...logLines(fromFirstLine(rotated ?? EMPTY)), ...lines].slice(-count), cursor: cursorAfter(part) };
}

/** A rotation copies the log to `.1` and truncates it: the rest of the copy is read first, then the log from its start. */
export async function nextPage(path: string, cursor: string): Promise<LogPage> {
  const current = await pageAfter(path, cursor);
  if (current) return current;
  const rotated = await pageAfter(`${path}.1`, cursor);
  if (rotated && rotated.cursor !== cursor) return rotated;
  const first = cursorAfter(EMPTY);
  return (await pageAfter(path, first)) ?? { lines: [], cursor: first };
}

/** Null when the cursor does not point into this file. */
async function pageAfter(path: string, cursor: string): Promise<LogPage | null> {
  const offset = Number.parseInt(cursor, 10);
  const before = Math.min(offset, ANCHOR_BYTES);
  const part = await readLogFile(path, PAGE_BYTES, offset - before);
  if (part === null) return null;
  const anchor = part.bytes.subarray(0, before);
  if (cursorAfter({ ...part, bytes: anchor }) !== cursor) return null;
  const complete = completeLines(part);
  // A line that is longer than a page is skipped: its pieces could not be recognized as an audit entry.
  if (complete.bytes.byteLength <= before)
    return { lines: [], cursor: part.bytes.byteLength < PAGE_BYTES ? cursor : cursorAfter(part) };
  const isInLine = before > 0 && anchor.at(-1) !== NEWLINE;
  const text = fromFirstLine({ start: isInLine ? offset : 0, bytes: complete.bytes.subarray(before) });
  return { lines: logLines(text), cursor: cursorAfter(complete) };
}

/** Without the line that is still being written. */
function completeLines({ start, bytes }: FilePart): FilePart {
  return { start, bytes: bytes.subarray(0, bytes.lastIndexOf(NEWLINE) + 1) };
}

function cursorAfter({ start, bytes }: FilePart): string {
  return `${start + bytes.byteLength}-${hexSha256(bytes.subarray(-ANCHOR_BYTES)).slice(0, 16)}`;
}
