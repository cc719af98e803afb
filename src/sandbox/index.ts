export { type Check, type CheckKind, type Inventory, inventoryOf, reasonForReport, type Trial } from './checks.js';
export { type CopyOrder, ownShares, restoredCopy } from './cluster-copy.js';
export { assertUsable } from './cluster-seal.js';
export { Enclosure } from './isolation.js';
export type { Endpoint } from './network/protocol.js';
export { drillSockets, FencedCopy } from './old-copy.js';
export { engineProgram } from './prepare.js';
export { Copy, NotServing } from './sandbox.js';
export { versionTrial } from './version-trial.js';
