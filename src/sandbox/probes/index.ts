export { Api, type Operation, type Route } from './api.js';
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
export { grantOf } from './logins.js';
export type { Inventory } from './survey.js';
export { pathMatching } from './templates.js';
