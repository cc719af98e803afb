export { arm, armList, armPath } from './resource-manager.js';
export { storageToken } from './sign-in.js';
