export { acquireEngine } from './acquire.js';
export { acquireReleased, addEngine, isLockedRelease, lockEngine } from './add.js';
export { engineFile } from './engine-file.js';
export { isUndelivered } from './failures.js';
export { type ListedEngine, listEngines } from './list.js';
export { isUnknownRelease } from './lock/engines-dir.js';
export { PROJECT_LOCK, readProjectLock, recordInProject } from './lock/project-lock.js';
export { notLocked } from './lock/resolve.js';
export { knownReleaseData, releaseDataFile } from './news/cached.js';
export { refreshReleaseData } from './news/refresh.js';
export { acquireOpenTofu, OPENTOFU, openTofuInUse } from './opentofu.js';
export type { AcquireOptions } from './options.js';
export { architectureOr, type EngineSystem, enginePlatform, platformFor, systemFor } from './platform.js';
export { acquirePlugin, cachePlugin, lockedPlugin, lockPlugin } from './plugins/acquire.js';
export {
  PLUGIN_RELEASES,
  type PluginRelease,
  parsePlugin,
  pluginName,
  releasedFile,
  releaseOfFile,
} from './plugins/release.js';
export { type AcquireEvent, describeProgress } from './progress.js';
export { isRateLimited, newestPublished, publishedChangelog } from './published.js';
export { parseRelease, releaseName } from './release.js';
export { openDownload } from './sources/http.js';
export { RELEASES_FILE, reportedReleases, reportReleases, type StackReleases } from './stack-releases.js';
export { carriedName, isProgramLocked, takeInEngine } from './transfer.js';
export { type VerifiedEngine, verifyEngines } from './verify.js';
