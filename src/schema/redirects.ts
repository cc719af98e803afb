import type { EngineOptions } from './engine-options.js';

/** The port of a load balancer that, by the manual, leads to the agents' ports for redirected clients. */
const THROUGH_AGENTS = /:8205$/;
/** A redirect to this fails in the client, without any request. */
const NOWHERE = 'error:not-the-active-node';

/**
 * Advice for a cluster whose redirects bypass the agents; empty if they do not, or if clients cannot follow them.
 *
 * @param addresses each host's `apiAddress`
 */
export function redirectProblems(
  addresses: readonly (string | null | undefined)[],
  options: Pick<EngineOptions, 'response_headers'> | null | undefined,
) {
  const urls = [...new Set(addresses)].filter((address) => address?.includes('://') && !THROUGH_AGENTS.test(address));
  if (urls.length === 0 || options?.response_headers?.['307']?.['Location'] === NOWHERE) return [];
  return [
    {
      code: 'QRT-REDIRECTS',
      message: `standbys redirect clients to ${urls.join(', ')}. In an election that Quorate has not planned, a client can get a second redirect there, which the Go client takes for a successful write`,
      fix: `Lead redirects to the agents, or turn them into errors with the engine option \`responseHeaders: { 307: { Location: '${NOWHERE}' } }\`: see node_modules/quorate/docs/guides/client-endpoint.md#redirects-through-the-load-balancer.`,
    },
  ];
}
