export { type DeclaredSite, forgetBackupSite, readBackupSite, recordBackupSite } from './backup-site.js';
export {
  accountOf,
  backupSites,
  imageAccount,
  imagesOf,
  isRemote,
  keyServiceOf,
  PLATFORMS,
  readPlatform,
  setUpOfResources,
  setUpOfStack,
  siteChecks,
  stateBuckets,
  stockMachines,
  writeSite,
} from './choose.js';
export type {
  Faults,
  Hosting,
  ListedMachine,
  Machine,
  Outages,
  PlatformClient,
  ServerFindings,
  Stray,
  Tunnel,
} from './client.js';
export { backupSiteIn, hasServiceIn, hostsIn, outsideHostsIn, serversIn, serviceIn, siteIn } from './declared.js';
export { hasRecordOf, MachineRegistry } from './machine-registry.js';
export type * from './platform.js';
export { SERVICE_TMPDIR, serviceUnit } from './service-unit.js';
