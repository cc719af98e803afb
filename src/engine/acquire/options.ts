import type { Architecture } from '../../schema/index.js';
import type { EnginePolicy } from './lock/resolve.js';
import type { EngineSystem } from './platform.js';
import type { OnProgress } from './progress.js';

/** How to acquire engines. */
export interface AcquireOptions {
  /** Which artifacts may run. */
  readonly policy: EnginePolicy;
  /** Of the machines that run the engine. @default that of this host */
  readonly architecture?: Architecture | undefined;
  /** Of those machines, if their architecture is given. @default 'linux' */
  readonly system?: EngineSystem | undefined;
  /** Directory with lock.json, keys and build recipes. @default that of the package */
  readonly enginesDir?: string;
  /** Directory of the project, whose `quorate.lock.json` adds releases. @default the working directory */
  readonly projectDir?: string | undefined;
  /** Directory in which engines are cached. @default `quorate/engines` in `$XDG_CACHE_HOME` or `~/.cache` */
  readonly cacheDir?: string;
  /** Base URL to use instead of the vendors' sites. Its files are verified, too. @default `$QUORATE_ENGINE_MIRROR` */
  readonly mirror?: string;
  /** Environment variables for finding programs, caches and proxies. @default those of this process */
  readonly env?: NodeJS.ProcessEnv;
  readonly onProgress?: OnProgress;
  /** Stops the work at once and removes incomplete files. */
  readonly signal?: AbortSignal;
}

/** A verified engine that is ready to run. */
export interface AcquiredEngine {
  readonly path: string;
  readonly sha256: string;
  readonly source: 'vendor' | 'python-wheel' | 'conda-forge' | 'go-module' | 'file';
}
