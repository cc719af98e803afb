/**
 * Version of the protocol, which an agent reports as `configuration.format`. An agent ignores fields that it does not
 * know, also in the digest that it reports: raise the version with each new field, and leave that field out
 * of the digest that is expected from an agent of the previous release.
 */
export const PROTOCOL_VERSION = 12;
