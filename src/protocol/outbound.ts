import * as z from 'zod';

/** `POST /v1/outbound`: a URL that the engine has to reach, and its CA (PEM) unless the system trusts it. */
export const outboundRequest = z.object({ url: z.url({ protocol: /^https$/ }), ca: z.string().optional() });
export type OutboundRequest = z.infer<typeof outboundRequest>;

const link = z.string().max(2_048);

/** The fields of an OpenID discovery document that an engine uses. Nothing else of a response leaves the node. */
export const discoveryDocument = z.object({ issuer: link, jwks_uri: link, token_endpoint: link.optional() });

/** The HTTP status, or why there was no response. */
export const outboundReply = z.union([
  z.object({ status: z.number(), discovery: discoveryDocument.optional() }),
  z.object({ failure: z.string() }),
]);
export type OutboundReply = z.infer<typeof outboundReply>;

/** How long an agent waits for the response. */
export const OUTBOUND_LIMIT_MS = 5_000;
