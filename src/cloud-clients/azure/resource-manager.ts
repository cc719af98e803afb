import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { webRequest } from '../../lib/index.js';
import type { AzureSite } from '../../schema/index.js';
import { azureToken } from './sign-in.js';

const ORIGIN = 'https://management.azure.com';
const DEADLINE_MS = 30_000;

/** The path of an object in an environment's resource group, for example of `Microsoft.Compute/virtualMachines/NAME`. */
export function armPath({ subscription, resource_group: group }: AzureSite, object: string): string {
  return `/subscriptions/${subscription}/resourceGroups/${group}/providers/${object}`;
}

/**
 * Calls Azure Resource Manager. `found` is the answer's JSON, or null if it has none.
 *
 * @param path begins with `/subscriptions/`, and has the `api-version` in its query
 * @throws WebRefusal, QuorateError `QRT-CLOUD-SIGN-IN`
 */
export async function arm(
  method: string,
  path: string,
  content?: unknown,
  headers: Readonly<Record<string, string>> = {},
): Promise<{ status: number; found: unknown }> {
  const token = await azureToken(`${ORIGIN}/`, path.split('/')[2]);
  const answer = await webRequest({
    method,
    url: `${ORIGIN}${path}`,
    headers: { ...headers, authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: content === undefined ? undefined : JSON.stringify(content),
    deadlineMs: DEADLINE_MS,
  });
  if (method !== 'DELETE') return { status: answer.statusCode ?? 0, found: await json(answer) };
  return { status: answer.resume().statusCode ?? 0, found: null };
}

/** All pages of a list. */
export async function armList<T>(path: string, item: z.ZodType<T>): Promise<T[]> {
  const page = z.object({ value: z.array(item), nextLink: z.string().nullish() });
  const { value, nextLink } = page.parse((await arm('GET', path)).found);
  if (!nextLink) return value;
  const { pathname, search } = new URL(nextLink);
  return [...value, ...(await armList(`${pathname}${search}`, item))];
}
