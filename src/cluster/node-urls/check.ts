import { withTimeLimit } from '../../lib/index.js';
import { reasonOf } from '../../schema/index.js';
import type { Logins } from '../logins.js';
import { allMounts, mountsIn } from '../mounts.js';
import { readNamespaces } from '../namespaces.js';
import { leaderOf, type Observation } from '../observe/observe.js';
import { type PublishedUrls, publishedUrls, publishesUrls } from './read.js';

/** `status` must not get slower with the number of mounts. */
const QUICK_PKI_MOUNTS = 3;
const LIMITS_MS = { quick: 2_000, observer: 5_000, all: 15_000 } as const;

/**
 * Asks the leader for the URLs that the engine hands out. Never throws, so that it cannot block a repair.
 *
 * @param scope `quick`: the issuers and the first PKI mounts of the root namespace. `observer`: what the login for
 * plans may read; the rest is reported as unread
 */
export async function readPublishedUrls(
  logins: Pick<Logins, 'as'>,
  observation: Observation,
  scope: keyof typeof LIMITS_MS,
): Promise<PublishedUrls> {
  const address = leaderOf(observation)?.machine.address;
  if (address === undefined || !observation.observed.cluster?.membership) return { urls: [], unread: [] };
  const read = async (): Promise<PublishedUrls> => {
    const engine = await logins.as(scope === 'observer' ? 'observer' : 'configure', address);
    if (scope === 'all') return await publishedUrls(engine, await allMounts(logins, address));
    const mounts = (await mountsIn(engine)).filter(publishesUrls);
    const ofType = (wanted: string) => mounts.filter(({ type }) => type === wanted);
    const chosen = [...ofType('identity'), ...ofType('pki').slice(0, scope === 'quick' ? QUICK_PKI_MOUNTS : 0)];
    const { urls, unread } = await publishedUrls(engine, chosen, 1);
    const others = mounts.filter((mount) => !chosen.includes(mount)).map(({ path }) => path);
    const namespaces = scope === 'observer' ? await readNamespaces(engine) : [];
    return { urls, unread: [...unread, ...others, ...namespaces.map(({ path }) => path)] };
  };
  return await withTimeLimit(LIMITS_MS[scope], read).catch((error: unknown) => ({
    urls: [],
    unread: [`the engine (${reasonOf(error)})`],
  }));
}
