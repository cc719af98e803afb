// What a deploy may not change about a cluster that exists.
import { readSpec } from '../../cluster/index.js';
import { SealedStore } from '../../custody/index.js';
import { type Environment, readPlanningAccess } from '../../environment/index.js';
import { isRemote, PLATFORMS, readPlatform, type Site } from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';

/**
 * Refuses a new name for an existing cluster: its keys would not be found under that name.
 *
 * @throws QuorateError `QRT-RENAMED`
 */
export async function assertSameName({ store, name: environment }: Environment, name: string): Promise<void> {
  const spec = await readSpec(store);
  if (!spec || spec.name === name) return;
  const known = (await readPlanningAccess(store))?.keys.custody.state;
  const state = known ?? (await new SealedStore(store, spec.name).read())?.state;
  if (state === undefined || state === 'none' || state === 'archived') return;
  throw renamedCluster(environment, spec.name, name);
}

export function renamedCluster(environment: string, deployed: string, name: string): QuorateError {
  return new QuorateError(
    'QRT-RENAMED',
    `the cluster of ${environment} is called "${deployed}", and the stack calls it "${name}"`,
    `Its keys and certificates contain its name: give the construct the id "${deployed}" again. Another cluster belongs in another stack.`,
  );
}

/**
 * Refuses another platform or region for an environment that has machines: they would no longer be found, and so seem
 * to be gone (law 9).
 *
 * @param wanted null for the local host
 * @throws QuorateError `QRT-SITE-CHANGED`
 */
export async function assertSamePlatform(environment: Environment, wanted: Located | null): Promise<void> {
  const { name, store } = environment;
  const present: Located = (await readPlatform(store, PLATFORMS)).site;
  const isSame = wanted ? isSameSite(present, wanted) : !(await isRemote(environment));
  if (isSame) return;
  // A region that was mistyped in the first deploy cannot be asked for machines.
  const machines = async () => await (await environment.platformClient()).machines().catch(() => []);
  if (!(await readSpec(store)) && (await machines()).length === 0) return;
  throw siteChanged(name, present, wanted ?? { type: 'local' });
}

export function isSameSite(present: Located, wanted: Located): boolean {
  return (
    present.type === wanted.type &&
    Boolean(present.services) === Boolean(wanted.services) &&
    (wanted.region === undefined || present.region === wanted.region)
  );
}

export function siteChanged(name: string, present: Located, wanted: Located): QuorateError {
  return new QuorateError(
    'QRT-SITE-CHANGED',
    `${name} runs on the platform ${describe(present)}, and its stack specifies ${describe(wanted)}`,
    'Nothing was changed. Change the stack back. To move a cluster, deploy another environment there and restore a snapshot into it.',
  );
}

/**
 * Records that the environment's machines are on the local host, also if it ran elsewhere before it was destroyed.
 *
 * @throws QuorateError `QRT-SITE-CHANGED`
 */
export async function useLocalHost(environment: Environment): Promise<void> {
  await assertSamePlatform(environment, null);
  await environment.moveSite(null);
}

export interface Located extends Site {
  readonly region?: string;
  /** On hosts: whether nodes use the servers' own addresses. The two kinds of nodes cannot reach each other. */
  readonly services?: boolean | undefined;
}

function describe({ type, region, services }: Located): string {
  if (services) return `${type} without nodeAddresses`;
  return region === undefined ? type : `${type} in ${region}`;
}
