export { defineProvider, type ProviderDefinition } from './define-provider.js';
export { resourceDefiner } from './define-resource.js';
export { PartialFailure } from './failure.js';
export { type Guard, type Guarded, guardedBy } from './guard-resource.js';
export type { AttributeAt, Handlers, PlanWork, Resource, Work } from './handlers.js';
export type { Planned, PlannedMembers } from './planned.js';
