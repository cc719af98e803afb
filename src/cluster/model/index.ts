export * from './desired.js';
export * from './hosts.js';
export * from './in-place.js';
export { type LoginFailure, loginProblem } from './login-failure.js';
export * from './observed.js';
export * from './operation-state.js';
export * from './plan.js';
export * from './sites.js';
export * from './step.js';
