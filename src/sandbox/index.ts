export { Baseline } from './baseline.js';
export { ClusterCopy, type CopyOrder, drillSockets, sharesForCopy } from './cluster-copy.js';
export { assertUsable } from './cluster-seal.js';
export { Isolation, PLUGINS, temporaryPaths } from './isolation.js';
export { endpointIn, keyServicesOf } from './key-services.js';
export { ENDED, type Endpoint } from './network/protocol.js';
export * from './probes/index.js';
export { NotServing, type Program, Sandbox, type SandboxSettings, SERVING_MS } from './sandbox.js';
export { versionTrial } from './version-trial.js';
