export { holdersIn, type KeyFile } from './holders.js';
export { keyFilesIn } from './key-files.js';
