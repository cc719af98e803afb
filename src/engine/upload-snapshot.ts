import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import { QuorateError } from '../protocol/index.js';
import { EngineError, EngineUnreachable } from './client/errors.js';
import type { NodeClient } from './client/node-client.js';

const UPLOAD_MS = 30 * 60_000;
/** How often the engine is sent another request during the upload, and how long it may take to answer that. */
const POLL_MS = 10_000;
/** Longer than any engine was seen to be silent while it takes a snapshot. */
export const HUNG_MS = 120_000;

interface UploadOptions {
  /** Set when the shares in use cannot open the snapshot, but the shares that can are known. */
  readonly force: boolean;
  readonly signal: AbortSignal;
  /**
   * The upload is given up after the engine has neither taken more of it nor answered for this long.
   * @default {@link HUNG_MS}
   */
  readonly hungMs?: number | undefined;
}

/**
 * Uploads a snapshot to an engine. The engine answers once it has all of it, and before it replaces its storage.
 *
 * @param engine with a token that may restore
 * @param file path of the archive
 * @throws QuorateError `QRT-SNAPSHOT-OTHER-SEAL` when the engine cannot open the sealed sums, which it tries before it
 * touches its storage. `QRT-NOT-REACHED` when the engine hangs.
 */
export async function uploadSnapshot(
  engine: NodeClient,
  { id, file }: { readonly id: string; readonly file: string },
  { force, signal, hungMs = HUNG_MS }: UploadOptions,
): Promise<void> {
  const hung = new AbortController();
  const silence = setTimeout(() => hung.abort(hangs(id, hungMs)), hungMs);
  const others = whileItAnswers(engine, () => hung.abort(blocks(id)));
  try {
    const archive = watched(createReadStream(file), () => silence.refresh());
    const aborted = AbortSignal.any([signal, hung.signal]);
    await engine.raft.snapshotRestore(archive, { force }, { deadlineMs: UPLOAD_MS, signal: aborted });
  } catch (cause) {
    if (!(cause instanceof EngineError) || cause.status !== 400 || cause.says('i/o timeout')) throw cause;
    throw new QuorateError(
      'QRT-SNAPSHOT-OTHER-SEAL',
      `the engine cannot decrypt snapshot ${id}: ${cause.message}`,
      'It was sealed with a different key: choose a snapshot from after the change of keys. Nothing was changed.',
      { cause },
    );
  } finally {
    clearTimeout(silence);
    clearInterval(others);
  }
}

/**
 * Ends an upload that keeps the engine from answering others. An engine cannot give up leadership before an upload has
 * ended, and until then all other requests wait (*measured*). So it ends once no other request is answered.
 */
function whileItAnswers(engine: NodeClient, end: () => void): NodeJS.Timeout {
  let silent = 0;
  const poll = async () => {
    const answer = await engine.token.lookupSelf({ deadlineMs: POLL_MS }).catch((error: unknown) => error);
    silent = answer instanceof EngineUnreachable && answer.kind === 'timeout' ? silent + 1 : 0;
    if (silent === 2) end();
  };
  return setInterval(() => void poll(), POLL_MS);
}

/** The same stream, which calls `taken` for every piece that is read. */
function watched(archive: Readable, taken: () => void): Readable {
  const pieces = async function* () {
    for await (const piece of archive) {
      taken();
      yield piece as Buffer;
    }
  };
  return Readable.from(pieces(), { objectMode: false });
}

function blocks(id: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-REACHED',
    `the engine stopped answering other requests during the upload of snapshot ${id}: it is about to step down`,
    'The upload was cancelled, and nothing was changed. Run the restore again.',
  );
}

function hangs(id: string, ms: number): QuorateError {
  return new QuorateError(
    'QRT-NOT-REACHED',
    `the upload of snapshot ${id} stalled, and the engine did not answer for ${ms / 1000} s`,
    'The engine replaces its storage only after a complete upload. Deploy to restart a leader that hangs, then run the restore again.',
  );
}
