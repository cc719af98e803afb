export { MIRROR_FIX, mirrorObstacle, obstructingFile } from './cli-configuration.js';
export { installProvider, mirroredScript, writeImpliedMirror } from './implied-mirror.js';
export { type ProviderPackage, providerPackage } from './provider-package.js';
