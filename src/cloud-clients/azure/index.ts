export { arm, armList, armPath } from './resource-manager.js';
export { azureToken, storageToken } from './sign-in.js';
