import { readSpec } from '../cluster/index.js';
import { onCode, QuorateError } from '../schema/index.js';
import { DiskStore, readIdentity } from '../state/index.js';
import type { Environment } from './environment.js';
import { ownPrefix } from './store-locations.js';

const unlessDamaged = onCode(undefined, 'QRT-STORE-CORRUPT');

/**
 * Checks that the store, and the machines in the environment's directory, belong to the environment of this name.
 *
 * @throws QuorateError `QRT-FOREIGN-STORE`
 */
export async function assertOwnStore(environment: Environment): Promise<void> {
  const { name, store, driver } = environment;
  const [identity, spec, machines] = await Promise.all([
    // `quorate down --force` has to work with damaged records. Everything else reports them when it reads them.
    readIdentity(store).catch(unlessDamaged),
    readSpec(store).catch(unlessDamaged),
    driver.list(name).catch(() => []),
  ]);
  const owner = [identity, spec, ...machines].map((one) => one?.environment).find((one) => one && one !== name);
  if (owner !== undefined) throw foreignStore(environment, owner);
  const stranger = identity && machines.find((one) => one.identity !== undefined && one.identity !== identity.id);
  if (!stranger) return;
  throw new QuorateError(
    'QRT-FOREIGN-STORE',
    `the store in ${store.location} belongs to another environment that is also called ${name}: its ID is ${identity.id}, and the machine ${stranger.id} has ${stranger.identity}`,
    'Nothing was changed. Put back the store that these machines were deployed with, or correct its location in cdktf.json.',
  );
}

/** The error for a store that holds the records of `owner`. */
export function foreignStore(
  { name, store, paths }: Pick<Environment, 'name' | 'store' | 'paths'>,
  owner: string,
): QuorateError {
  const isDirectory = store instanceof DiskStore;
  return new QuorateError(
    'QRT-FOREIGN-STORE',
    `${isDirectory ? paths.home : store.location} holds the records of the environment ${owner}, not of ${name}`,
    isDirectory
      ? `Nothing was changed. If it is a copy, move it out of .quorate or delete it with rm. If you renamed it, move it back to .quorate/${owner} and run \`quorate rename ${owner} ${name}\`.`
      : `Nothing was changed. In cdktf.json, give ${name} its own \`prefix\` and \`secrets_prefix\`, for example "${ownPrefix(name)}". To rename ${owner}, keep its entry and run \`quorate rename ${owner} ${name}\`.`,
  );
}
