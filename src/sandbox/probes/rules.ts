import type { EngineClient } from '../../engine/index.js';
import { type Api, type Operation, requestPath } from './api.js';

/*
 * `sys/capabilities` looks a path up as it is given, but an engine may rewrite the path of a request first, or require
 * `sudo` for it. Only a request shows that, and a real write or delete would change what other checks compare.
 *
 * So a marker policy has the same patterns. Each of its rules allows a harmless request, but only with a parameter that
 * names a capability of the real rule. Whether such a request is denied shows which rule the engine applied to it.
 */

/** A path, and what its rule is expected to grant: one operation, or exactly these capabilities. */
export type RuleQuery = readonly [path: string, grant: Operation | readonly string[]];

/** Sends a request for each query. @returns whether the expected rule applied to it */
export type RuleProbe = (engine: EngineClient, queries: readonly RuleQuery[]) => Promise<boolean[]>;

/** The text of the marker policy. @param rules capabilities by pattern, with templates expanded */
export function markerPolicy(rules: ReadonlyMap<string, readonly string[]>): string {
  const blocks = [...rules].map(([pattern, granted]) => {
    const grants = new Set([granted, ...granted.map((one) => (one === 'create' ? 'update' : one))]);
    return `path ${JSON.stringify(pattern)} {
  capabilities = ${JSON.stringify(['read', 'patch', ...granted.filter((one) => one === 'sudo')])}
  allowed_parameters = { ${[...grants].map((grant) => `"${markerOf(grant)}" = []`).join(', ')} }
}`;
  });
  return blocks.join('\n');
}

/**
 * Reads an object, wrapped. Reading anything else may create a credential or start a stream, so it gets a PATCH, which
 * engines authorize before they reject it as unsupported.
 *
 * @param client with the marker policy
 * @param api of the current release
 */
export async function ruleApplies(client: EngineClient, api: Api, [path, grant]: RuleQuery): Promise<boolean> {
  const encoded = requestPath(path);
  if (encoded === undefined) return false;
  const marker = { [markerOf(grant)]: '1' };
  const request = api.routeOf('read', path)?.operations.has('delete')
    ? ({ method: 'GET', query: marker } as const)
    : ({ method: 'PATCH', body: marker } as const);
  // The client's error has the path, which may be that of a secret.
  const { status } = await client
    .answer({ ...request, path: encoded, wrapFor: '60s' })
    .catch(() => Promise.reject(new Error('a request gets no response')));
  return status !== 403;
}

function markerOf(grant: string | readonly string[]): string {
  return typeof grant === 'string' ? `may_${grant}` : `only_${grant.join('_')}`;
}
