import { readPolicy } from '../../engine/formats/index.js';
import type { EngineClient } from '../../engine/index.js';
import { requestPath } from './api.js';
import { type Fields, fields } from './check.js';
import type { Constraints, Survey } from './survey.js';

/*
 * Whether a request passes `allowed_parameters` and `denied_parameters` shows only when it is sent. So a marker policy
 * has the same constraints below the token's own cubbyhole, where a write is harmless.
 */

/** Whether the constraints let a request pass with a release. */
export type Passes = (path: string, body: Fields) => Promise<boolean>;

/** @throws Error when the policy cannot be read */
export function constraintsIn(policy: string): Constraints[] {
  return readPolicy(policy).map(({ path, constraints }) => {
    const listed = (attribute: string): Constraints['allowed'] => {
      const entries = constraints.flatMap(([name, value]) => (name === attribute ? Object.entries(fields(value)) : []));
      return new Map(entries.map(([name, values]) => [name.toLowerCase(), [values].flat()]));
    };
    return { path, allowed: listed('allowed_parameters'), denied: listed('denied_parameters') };
  });
}

/** The parameters of which a rule lists values. Engines agree on the others. */
export function parametersWithValues({ allowed, denied }: Constraints): string[] {
  return [...new Set([...allowed, ...denied].flatMap(([name, values]) => (values.length > 0 ? name : [])))];
}

/** A list of values in HCL. */
export function hclList(values: readonly unknown[]): string {
  return `[${values.map((value) => (Array.isArray(value) ? hclList(value) : JSON.stringify(value))).join(', ')}]`;
}

/** Writes the marker policy with the current release. @returns a function that logs in with it */
export async function constraintProbe(
  survey: Survey,
  rules: readonly Constraints[],
): Promise<(engine: EngineClient) => Promise<Passes>> {
  const text = rules.map(markerRule).join('\n');
  const paths = rules.map(({ path }) => path);
  const policy = await survey.identities.writeMarkerPolicy(text, paths);
  return async (engine) => {
    const client = await survey.identities.clientOf(engine, { policies: [policy] });
    return async (path, body) => {
      // The client's error has the path, which may be that of a secret.
      const { status } = await client
        .answer({ method: 'PUT', path: `cubbyhole/${requestPath(path) ?? ''}`, body })
        .catch(() => Promise.reject(new Error('a request gets no response')));
      if (status >= 429) throw new Error(`a request fails with ${status}`);
      return status !== 403;
    };
  };
}

function markerRule({ path, allowed, denied }: Constraints): string {
  const block = (attribute: string, listed: Constraints['allowed']) => {
    const entries = [...listed].map(([name, values]) => `${JSON.stringify(name)} = ${hclList(values)}`);
    return entries.length > 0 ? `  ${attribute} = { ${entries.join(', ')} }\n` : '';
  };
  const constraints = block('allowed_parameters', allowed) + block('denied_parameters', denied);
  return `path ${JSON.stringify(`cubbyhole/${path}`)} {\n  capabilities = ["create", "update"]\n${constraints}}`;
}
