export { Api, examplePath, type Handler, handlerOf, type Operation, type Route } from './api.js';
export {
  assertSame,
  type Check,
  type CheckKind,
  Failure,
  type Fields,
  fields,
  NAME,
  reasonForReport,
  type Scope,
  some,
  strings,
  withoutPath,
} from './check.js';
export { policiesOf } from './identities.js';
export { grantOf } from './logins.js';
export { isDefault } from './objects.js';
export type { Inventory, Survey } from './survey.js';
export { pathMatching, unusualFirst } from './templates.js';
