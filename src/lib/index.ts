export { createFileExclusively, syncDirectory, writeFileAtomically } from './atomic-file.js';
export { batchedStream } from './batched-stream.js';
export { isBindable } from './bindable.js';
export { cacheDirectory, unusedEntries } from './cache-directory.js';
export { type AccessToken, cachedToken } from './cached-token.js';
export { hexSha256, sha256Of } from './checksum.js';
export { inTime } from './child-timeout.js';
export { runWithCodeCache } from './code-cache.js';
export { nodeCaFix, privateCaFix, proxyOptions, siteRequest } from './company-network.js';
export { counted } from './counted.js';
export { decodeText, textOf } from './decode-text.js';
export { type LockHolder, withFileLock } from './file-lock.js';
export { ignoreDotQuorate, ignoreInGit } from './git-ignore.js';
export { groupBy } from './group-by.js';
export { type HttpRequest, httpRequest, httpText, httpTunnel, stillConnecting } from './http.js';
export { interruptible, SAME_SIGNAL_MS } from './interruptible.js';
export { assertOnlyLoopback, IsolatedRunner, LogReader, relay } from './isolated-runner.js';
export { tryParseJson } from './json.js';
export { type FilePart, fromFirstLine, readLogFile } from './log-file.js';
export { mapLimited } from './map-limited.js';
export { os } from './os/index.js';
export { pathWithin } from './path-within.js';
export { processIdentity, readLivePid, writePidFile } from './pid-file.js';
export {
  identitiesOf,
  identityOf,
  isAlive,
  ownProcess,
  type ProcessIdentity,
  type ProcessState,
  processState,
} from './process-identity.js';
export { endOfOutput, howItFailed, maskSecrets } from './program-output.js';
export { proxyAgent, proxyFor, throughProxy } from './proxy-agent.js';
export { readAtMost } from './read-at-most.js';
export { Recent } from './recent.js';
export { runtimeDirectory, socketPath } from './runtime-directory.js';
export { askPassword, hasTerminal, isSet, readHidden } from './secret-prompt.js';
export { Serializer, serialized, shared } from './serialize.js';
export { quotedWord, shellWord } from './shell-word.js';
export { minimalEnvironment, spawnDetached } from './spawn-detached.js';
export { locationName, ownFrames, ownLocation, type SourceLocation } from './stack-frames.js';
export { type CommandIO, drawsLists, forJobLog, isCi, processIO, REDRAW } from './terminal.js';
export { signalGroup, terminate, terminateEngine, terminateProcess } from './terminate.js';
export { withTimeLimit } from './time-limit.js';
export { SYSTEM_BUNDLES, trustCas, withUsualCas } from './trusted-cas.js';
export { keepPassword, passwordAccess, typedPasswords } from './typed-passwords.js';
export { type Clock, MONOTONIC, promptly, type WaitOptions, waitUntil } from './wait-until.js';
export { backOffMs, isRefusal, nullOn, WebRefusal, type WebRequest, webJson, webRequest } from './web-request.js';
export { wrap } from './wrap.js';
