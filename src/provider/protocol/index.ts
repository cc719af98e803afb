export type { CtyObject, CtyType, CtyValue } from './cty.js';
export { conform, isKnownAs, isUnknown, isWhollyKnown, UNKNOWN, type Unknown } from './cty.js';
export {
  decodeDynamicValue,
  decodeUntyped,
  encodeDynamicValue,
  encodeUntyped,
  type UntypedObject,
} from './dynamic-value.js';
export { Interrupted } from './interruption.js';
export type {
  CallContext,
  DynamicValue,
  ProviderCalls,
  ProviderService,
  WireAttribute,
  WireSchema,
} from './messages.js';
export { type Diagnostic, formatPath, type PathStep, type WirePath } from './messages.js';
export { serveProvider } from './server.js';
