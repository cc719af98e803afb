// The networks that may connect to a machine change in place. All else that it knows from its first boot does not.
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { tryParseJson } from '../lib/index.js';
import { type AdmittedNetworks, admittedNetworks, QuorateError } from '../schema/index.js';

const seed = z.looseObject({ access: z.unknown() });

function partsOf(json: unknown) {
  const { access, ...rest } = (typeof json === 'string' && seed.safeParse(tryParseJson(json)).data) || { json };
  return { access, rest };
}

/** Whether a machine with the first seed, as JSON, has to be replaced to get the second. An unknown one counts as another. */
export function needsNewMachine(before: string, after: unknown): boolean {
  return !isDeepStrictEqual(partsOf(before).rest, partsOf(after).rest);
}

/** The networks of the second seed; undefined if they are those of the first. @throws QuorateError `QRT-NETWORKS` */
export function changedNetworks(before: string, after: string): AdmittedNetworks | undefined {
  const { access } = partsOf(after);
  if (isDeepStrictEqual(partsOf(before).access, access)) return undefined;
  const networks = admittedNetworks.safeParse(access).data;
  if (networks) return networks;
  const fix = 'Give `access` the lists `operators`, `members` and `balancers`, with networks like 10.0.0.0/24.';
  throw new QuorateError('QRT-NETWORKS', `the networks of a machine are invalid: ${JSON.stringify(access)}`, fix);
}
