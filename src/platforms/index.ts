export { accountOf, imagesOf, isElsewhere, PLATFORMS, readPlatform, stockMachines, writePlace } from './choose.js';
export type * from './platform.js';
export type { ListedMachine, Machine, Site } from './site.js';
