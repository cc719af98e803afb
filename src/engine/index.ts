export * from './acquire/index.js';
export { findPrograms } from './acquire/sources/find-program.js';
export { AUDIT_DEVICE } from './audit-device.js';
export { auditDifference, executableAudit, isExecutableMode, makeWayForConfigured, mendAudit } from './audit-repair.js';
export { type EngineCapabilities, engineCapabilities } from './capabilities.js';
export * from './client/index.js';
export {
  azureIdentity,
  type EngineIdentity,
  googleIdentity,
  identityServer,
} from './cloud-identity.js';
export { configurationItems, type HclItem, parseHcl, repeatedAttributes } from './hcl.js';
export { additionsOf, optionsProblem } from './options/additions.js';
export { auditSockets, ENABLED_SOCKETS } from './options/audit-sockets.js';
export { declaredAuditDevices, refusedKeys } from './options/own-configuration.js';
export { HANDOVER_MS, ResponsiveTime } from './responsive-time.js';
export { hclString, type PeerStanza, pluginStanzas, type SealSecrets, sealStanza } from './stanzas.js';
export { engineState } from './state.js';
export { transitServer } from './transit-server.js';
export { TRIAL_LOGINS } from './trial-login.js';
export { HUNG_MS, uploadSnapshot } from './upload-snapshot.js';
