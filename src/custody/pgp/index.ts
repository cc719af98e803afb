export { holdersIn, type KeyFile, nameOfKey } from './holders.js';
export { keyFilesIn } from './key-files.js';
