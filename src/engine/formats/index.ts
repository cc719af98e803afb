// The text formats of the engine. Reviews need neither its client nor its downloads, and the agent no policies.
export { readStanza } from '../options/stanza.js';
export { type PolicyRule, policyProblem, readPolicy } from './policy.js';
