// Continues audit files of an existing server. An engine changes the mode of the file that it opens, so it has to own
// it, and a server's file is shared with a second node and the old installation. Each engine therefore writes to a spool
// at the same path in its own mount namespace, and this service, which runs as root, appends the lines.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { writeDurably } from '../../lib/atomic-file.js';
import { tryParseJson } from '../../lib/json.js';
import {
  type AuditFileFailures,
  auditFileFailures,
  auditSpoolOf,
  droppedLines,
  type IdentityDocument,
  identityDocument,
  type Observations,
  reasonOf,
  servicesLayout,
} from '../../protocol/index.js';
import { withForeignFile } from '../foreign-file.js';

const POLL_MS = 200;
const CHUNK = 1024 ** 2;
/** logrotate fails if the file appears between its rename and its `create`. */
const MISSING_MS = 2_000;
/** Bytes that may wait. More would endanger the disk with the engine's data. */
const BACKLOG = 256 * CHUNK;
const NEWLINE = 0x0a;
/** The service touches its report at every pass. A file system that hangs stops it. */
const SILENT_MS = 60_000;

/** Appends the complete lines of a spool to a file, which is opened for each batch. A crash can repeat lines. */
export class AuditFileWriter {
  #offset: number;
  #freed = 0;
  /** Dropped lines that are not in the record yet, because the disk may be full. */
  #unrecorded = 0;
  #missingSince: number | undefined;
  #last: Pick<fs.Stats, 'uid' | 'gid' | 'mode'> | undefined;

  constructor(
    private readonly spool: string,
    readonly file: string,
    private readonly backlog = BACKLOG,
  ) {
    this.#offset = Number(fs.readFileSync(`${spool}.offset`, { encoding: 'utf8', flag: 'a+' })) || 0;
  }

  /** @param now milliseconds. @throws Error when the file does not take the lines; they wait in the spool */
  flush(now: number): void {
    withForeignFile(this.spool, (spool, { size }) => {
      // A power cut can lose the end of the spool.
      if (size < this.#offset) this.#advance(size - this.#offset);
      try {
        if (this.#exists(now)) this.#copy(spool, size);
      } catch (error) {
        while (size - this.#offset > this.backlog) this.#drop(this.#linesIn(spool, size));
        throw error;
      } finally {
        this.#recordDropped();
      }
    });
  }

  #drop(lines: Buffer): void {
    this.#advance(lines.length || CHUNK);
    for (let at = lines.indexOf(NEWLINE); at !== -1; at = lines.indexOf(NEWLINE, at + 1)) this.#unrecorded += 1;
  }

  #recordDropped(): void {
    if (this.#unrecorded === 0) return;
    const lines = (droppedFrom(this.spool)?.lines ?? 0) + this.#unrecorded;
    writeDurably(recordOf(this.spool), JSON.stringify({ lines, at: new Date().toISOString() }), 0o644);
    this.#unrecorded = 0;
  }

  #copy(spool: number, size: number): void {
    const append = (file: number, found: fs.Stats) => {
      this.#last = found;
      for (let lines = this.#linesIn(spool, size); lines.length > 0; lines = this.#linesIn(spool, size))
        this.#advance(fs.writeSync(file, lines));
      return true;
    };
    const isWritten = withForeignFile(this.file, append, fs.constants.O_WRONLY | fs.constants.O_APPEND);
    if (!isWritten && isThere(this.file)) throw new Error('it is a link, or not a regular file');
  }

  #linesIn(spool: number, size: number, most = CHUNK): Buffer {
    const chunk = Buffer.alloc(Math.min(most, size - this.#offset));
    fs.readSync(spool, chunk, 0, chunk.length, this.#offset);
    const end = chunk.lastIndexOf(NEWLINE) + 1;
    return end === 0 && chunk.length === most ? this.#linesIn(spool, size, 2 * most) : chunk.subarray(0, end);
  }

  /** Creates a file that stays missing, like the last one or for the owner of its directory. */
  #exists(now: number): boolean {
    if (!isThere(this.file)) {
      this.#missingSince ??= now;
      if (now - this.#missingSince < MISSING_MS) return false;
      const { uid, gid, mode } = this.#last ?? { ...fs.statSync(dirname(this.file)), mode: 0o600 };
      const file = fs.openSync(this.file, 'wx', 0o600);
      try {
        fs.fchmodSync(file, mode & 0o666);
        fs.fchownSync(file, uid, gid);
      } finally {
        fs.closeSync(file);
      }
    }
    this.#missingSince = undefined;
    return true;
  }

  /** Frees what was copied by making the spool sparse, which needs no signal to the engine. */
  #advance(bytes: number): void {
    this.#offset += bytes;
    fs.writeFileSync(`${this.spool}.offset`, String(this.#offset).padEnd(20), { flag: 'r+' });
    if (this.#offset - this.#freed < CHUNK) return;
    writeDurably(`${this.spool}.offset`, String(this.#offset));
    execFileSync('fallocate', ['--punch-hole', '--length', String(this.#offset), this.spool]);
    this.#freed = this.#offset;
  }
}

const isThere = (path: string) => fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined;
const recordOf = (spool: string) => `${spool}.dropped`;
const failuresFile = (name: string) => `${servicesLayout(name).runtime}/audit/failures.json`;

/** What was dropped from a spool, until somebody deletes the record. */
export function droppedFrom(spool: string) {
  const text = withForeignFile(recordOf(spool), (file) => fs.readFileSync(file, 'utf8'));
  return droppedLines.safeParse(tryParseJson(text ?? '')).data;
}

/** The audit files of a node's server that have lost lines. */
export function droppedAuditOf({ services, environment, machine_id }: IdentityDocument): Observations['dropped_audit'] {
  return (services?.audit_files ?? []).flatMap((file) => {
    const spool = auditSpoolOf(servicesLayout(`${environment}-${machine_id}`).root, file);
    const dropped = droppedFrom(spool);
    return dropped ? { ...dropped, file, record: recordOf(spool) } : [];
  });
}

/** Runs until SIGTERM, which comes after the engine has stopped. @param name `ENVIRONMENT-ID` */
export function continueAuditFiles(name: string): void {
  const { root, identity } = servicesLayout(name);
  const files = identityDocument.parse(JSON.parse(fs.readFileSync(identity, 'utf8'))).services?.audit_files ?? [];
  const writers = files.map((file) => new AuditFileWriter(auditSpoolOf(root, file), file));
  let reported = '';
  const flush = (now: number) => {
    const failures = writers.flatMap((writer): AuditFileFailures => {
      try {
        writer.flush(now);
        return [];
      } catch (error) {
        return [{ file: writer.file, reason: reasonOf(error) }];
      }
    });
    const report = JSON.stringify(failures);
    if (report !== reported) writeDurably(failuresFile(name), report, 0o644);
    else fs.utimesSync(failuresFile(name), new Date(), new Date());
    reported = report;
  };
  setInterval(() => flush(performance.now()), POLL_MS);
  process.once('SIGTERM', () => {
    // The second pass does not wait for a missing file.
    for (const now of [performance.now(), Number.POSITIVE_INFINITY]) flush(now);
    process.exit(0);
  });
}

/** What that service reports; undefined for a node without audit files. systemd deletes the report when it ends. */
export function auditFileFailuresOf(identity: IdentityDocument): AuditFileFailures | undefined {
  const files = identity.services?.audit_files;
  if (files === undefined) return undefined;
  const name = `${identity.environment}-${identity.machine_id}`;
  try {
    if (Date.now() - fs.statSync(failuresFile(name)).mtimeMs > SILENT_MS)
      return files.map((file) => ({
        file,
        reason: `quorate-${name}-audit.service hangs, probably on that file system`,
      }));
    return auditFileFailures.parse(JSON.parse(fs.readFileSync(failuresFile(name), 'utf8')));
  } catch {
    return files.map((file) => ({ file, reason: `quorate-${name}-audit.service is not running` }));
  }
}
