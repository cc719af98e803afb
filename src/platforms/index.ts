export {
  accountOf,
  imageAccount,
  imagesOf,
  isRemote,
  PLATFORMS,
  readPlatform,
  stockMachines,
  writeSite,
} from './choose.js';
export type { Faults, Hosting, ListedMachine, Machine, PlatformClient, ServerFindings, Stray } from './client.js';
export { hostsIn, outsideHostsIn, serversIn } from './declared.js';
export { hasRecordOf, MachineRegistry } from './machine-registry.js';
export type * from './platform.js';
