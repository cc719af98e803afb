export { ENDED, type Endpoint, endpointIn } from '../protocol/sandbox/network.js';
export { Baseline } from './baseline.js';
export { ClusterCopy, type CopyRequest, drillSockets, sharesForCopy } from './cluster-copy.js';
export { assertUsable } from './cluster-seal.js';
export { SPACE_FACTOR } from './enclosure.js';
export { assertLinux, Isolation, PLUGINS, probeSandbox, temporaryPaths } from './isolation.js';
export * from './probes/index.js';
export { NotServing, type Program, Sandbox, type SandboxSettings, SERVING_MS } from './sandbox.js';
export { versionTrial } from './version-trial.js';
