export type { FleetCluster, MembershipPlan } from './cluster.js';
export { type Fleet, fleetsOf } from './fleet.js';
export { type FleetItem, fleetItem } from './item.js';
export { arrives, exists, type FleetMachine, isMachine, leaves } from './machine.js';
export { type FleetPart, isSealKey, type PartKind } from './parts.js';
