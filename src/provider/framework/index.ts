export { defineProvider } from './define-provider.js';
export { resourceDefiner } from './define-resource.js';
export { checkAll } from './failure.js';
export { type Guard, type Guarded, guardedBy } from './guard-resource.js';
export type { HandlerContext, Handlers, PlanOf, Resource } from './handlers.js';
