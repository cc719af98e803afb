import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';

/** A source cannot deliver, for a harmless reason such as a missing network: the next source is tried. */
export class SourceUnavailable extends Error {
  override readonly name = 'SourceUnavailable';

  constructor(
    readonly code: `QRT-${string}`,
    reason: string,
    readonly fix: string,
    options?: ErrorOptions,
  ) {
    super(reason, options);
  }
}

/** Whether a site was reached, and has no such file. */
export const isNotFound = (error: unknown): error is SourceUnavailable =>
  error instanceof SourceUnavailable && error.code === 'QRT-ENGINE-NOT-FOUND';

/** Whether a download failed because the site cannot be reached or has no such file. */
export const isUndelivered = ({ code }: QuorateError): boolean =>
  code === 'QRT-ENGINE-OFFLINE' || code === 'QRT-ENGINE-NOT-FOUND';

/** Throws the error; that of a source as an error for the user, because there is no other source to try. */
export function asQuorateError(error: unknown): never {
  if (!(error instanceof SourceUnavailable)) throw error;
  throw new QuorateError(error.code, error.message, error.fix, { cause: error });
}

/** Error for bytes that differ from what was promised. No other source is tried: a person should find out why. */
export function checksumMismatch(what: string, expected: string, received: string, fix: string): QuorateError {
  return new QuorateError('QRT-ENGINE-CHECKSUM', `${what}: expected sha256 ${expected}, received ${received}`, fix);
}

/** Replaces an error that says that the disk is full by `QRT-DISK-FULL`. Returns any other error unchanged. */
export function orDiskFull(error: unknown, dir: string): unknown {
  if (!hasCode(error, 'ENOSPC', 'EDQUOT')) return error;
  return new QuorateError('QRT-DISK-FULL', `no space is left for an engine in ${dir}: ${reasonOf(error)}`, MAKE_ROOM, {
    cause: error,
  });
}

export const MAKE_ROOM =
  'Free up disk space (an engine needs 0.2 GB, a build from its Go module 5 GB in the Go caches), or move the caches with XDG_CACHE_HOME, GOCACHE, GOMODCACHE and TMPDIR.';

/** How go and the kernel report a full disk or quota. */
export const SAYS_DISK_FULL = /no space left on device|disk quota exceeded/i;
