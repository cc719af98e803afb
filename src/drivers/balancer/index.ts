export { BalancerClient } from './client.js';
export { findBalancer } from './find.js';
export { freeBalancerAddress, startBalancer, takenAddressFix } from './start.js';
export type { BalancerStatus } from './status.js';
export { stopBalancer } from './stop.js';
