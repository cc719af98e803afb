export { needsOf } from './permissions.js';
export { POLICY_SIZE } from './statement.js';
