export { accountOf, imagesOf, isElsewhere, PLATFORMS, readPlatform, writePlace } from './choose.js';
export type * from './platform.js';
export type { Hosting, ListedMachine, Machine, Site } from './site.js';
