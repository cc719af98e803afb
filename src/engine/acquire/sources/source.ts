import type { CachePaths } from '../cache/cache-dir.js';
import type { Artefact, LockEntry } from '../lock/lock-file.js';
import type { OnProgress } from '../progress.js';

/** What a source needs to acquire an engine. */
export interface SourceContext {
  readonly entry: LockEntry;
  readonly enginesDir: string;
  readonly mirror: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  readonly onProgress: OnProgress | undefined;
  readonly signal: AbortSignal | undefined;
}

/**
 * Gets the program of one artifact and puts it into a draft directory.
 *
 * @throws SourceUnavailable when the source cannot deliver it, QuorateError when it delivers something else than the
 *   lock names.
 */
export type Fetch<A extends Artefact> = (context: SourceContext, artefact: A, draft: CachePaths) => Promise<void>;
