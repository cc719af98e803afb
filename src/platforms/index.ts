export {
  accountOf,
  imageAccount,
  imagesOf,
  isRemote,
  PLATFORMS,
  readPlatform,
  stockMachines,
  writePlace,
} from './choose.js';
export { hasRecordOf } from './pins.js';
export type * from './platform.js';
export type { Faults, Hosting, ListedMachine, Machine, Site } from './site.js';
export { ALLOW_OLDER, DELETED_SERVERS, DEPLOYING, REBUILD_STATE } from './variables.js';
