import { dirname } from 'node:path';
import * as z from 'zod';
import { type ClusterSpec, confirmedKeys, generationOf, type VersionTrial } from '../cluster/index.js';
import { type EngineClient, EngineError, isLockedRelease, TRIAL_LOGINS } from '../engine/index.js';
import type { Environment } from '../environment/index.js';
import { minorOf, pluginLabel, QuorateError, rehearseCommand } from '../schema/index.js';
import { ownShares, restoredCopy } from './cluster-copy.js';
import { pluginsOfMachines } from './prepare.js';

/**
 * Tries the engine of the stack's image on a fenced copy of a snapshot, which another engine may have taken: it has to
 * become the leader, answer for every mount, let clients log in, and read every policy.
 */
export function versionTrial(environment: Environment): VersionTrial {
  return async (manifest, order) => {
    const work = order;
    const { engine, seal } = order.spec;
    const release = `${engine.name} ${engine.version}`;
    const entry = await confirmedKeys(work.access, order.spec);
    const generation = generationOf(entry, manifest) ?? entry.generation;
    const open = async () => {
      const shares = seal.type === 'shamir' ? await ownShares(work.access, generation) : [];
      return await restoredCopy(work, environment, { manifest, shares });
    };
    const copy = await open().catch((cause: unknown) => {
      if (!(cause instanceof QuorateError && NO_COPY.includes(cause.code))) throw cause;
      if (needsCopy(environment, order.spec, order.from)) throw notTried(release, order.spec, cause);
      order.progress(
        `${release} was not tried on a copy (${cause.message}); the new nodes are still verified before they vote`,
      );
      return null;
    });
    if (copy === null) return;
    const untried = pluginsOfMachines(environment, order.spec);
    const namesOf = (kind: string) => untried.filter(({ type }) => type === kind).map(({ name }) => name);
    if (untried.length > 0)
      order.progress(`not tried, as only the machines have them: ${untried.map(pluginLabel).join(', ')}`);
    try {
      const silent = await copy.as('operator', async ({ mounts, auth }) => {
        const [secret, login] = await Promise.all([
          silentOf(mounts, namesOf('secret'), order.core),
          silentOf(auth, namesOf('auth')),
        ]);
        return [...secret, ...login.map((mount) => `auth/${mount}`)];
      });
      const refused = await copy.asAdmin(async (engine) => [
        ...(await lackingConnections(engine)),
        ...(await refusedLogins(engine)),
        ...(await refusedPolicies(engine)),
      ]);
      const lacking = [...silent, ...refused];
      if (lacking.length > 0) throw unserved(release, lacking);
      order.progress(`${release} leads the copy, serves every mount of it, and lets clients log in`);
    } finally {
      await copy.close();
    }
  };
}

/** No sandbox, no way to unseal a copy, or no binary of the engine for this computer. */
const NO_COPY = ['QRT-FENCE', 'QRT-SHARE-NEEDED', 'QRT-PLATFORM', 'QRT-ENGINE-UNKNOWN'];

/**
 * Whether a person has to allow the version where no copy is possible. A patch release must not wait for that, and a
 * binary that no lock has is one that the stack gives, and vouches for, with `Engine.file`.
 */
function needsCopy({ paths }: Environment, { engine }: ClusterSpec, from: string | undefined): boolean {
  if (from === undefined) return true;
  return minorOf(from) !== minorOf(engine.version) && isLockedRelease(engine, { projectDir: dirname(paths.root) });
}

function notTried(release: string, { environment }: ClusterSpec, cause: QuorateError): QuorateError {
  return new QuorateError(
    'QRT-VERSION-PAIR-UNKNOWN',
    `${release} cannot be tried on a copy of this cluster: ${cause.message}`,
    `Nothing was changed. Try it in a rehearsal first: ${rehearseCommand(environment)}, with the version that runs now and then with the new one. Then set \`allowUnknownVersionPair: true\` in the stack.`,
    { cause },
  );
}

/**
 * Mounts for which the engine has no plugin, as `path (type)`.
 *
 * @param types of mounts that need no answer
 * @param except paths that need none
 */
async function silentOf(
  mounts: EngineClient['mounts'],
  types: readonly string[],
  except: readonly string[] = [],
): Promise<string[]> {
  const found = Object.entries(await mounts.list()).filter(
    ([path, { type }]) => !except.includes(path) && !types.includes(type),
  );
  const answers = await Promise.all(found.map(([path]) => mounts.answers(path)));
  return found.filter((_, index) => !answers[index]).map(([path, { type }]) => `${path} (${type})`);
}

const catalogue = z.object({ database: z.array(z.string()).default([]) });

/** Database connections whose plugin the engine lacks: their mount answers, but issues no credentials. */
async function lackingConnections(engine: EngineClient): Promise<string[]> {
  const paths = Object.entries(await engine.mounts.list()).flatMap(([path, { type }]) =>
    type === 'database' ? [path] : [],
  );
  if (paths.length === 0) return [];
  const { database } = catalogue.parse(await engine.read('sys/plugins/catalog'));
  const found = await Promise.all(
    paths.map(async (path) => {
      const names = await engine.list(`${path}config`);
      return await Promise.all(
        names.map(async (name) => ({
          at: `${path}config/${name}`,
          plugin: (await engine.read(`${path}config/${name}`))?.['plugin_name'],
        })),
      );
    }),
  );
  return found
    .flat()
    .filter(({ plugin }) => typeof plugin === 'string' && !database.includes(plugin))
    .map(({ at, plugin }) => `${at} (${plugin})`);
}

/** Name of a test client that exists only in copies. */
const NAME = 'quorate-trial';

/** Auth methods with which a new client cannot log in, with the engine's reason. */
async function refusedLogins(engine: EngineClient): Promise<string[]> {
  const refused: string[] = [];
  for (const [path, { type }] of Object.entries(await engine.auth.list())) {
    try {
      const login = await TRIAL_LOGINS[type]?.(engine, `auth/${path}`, NAME);
      const answer = login && (await engine.write(...login));
      if (answer && !answer.auth) refused.push(`auth/${path} (no token for a new client)`);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      refused.push(`auth/${path} (${error.message})`);
    }
  }
  return refused;
}

/** Policies that the engine cannot read, with its reason: it would refuse every token that has one. */
async function refusedPolicies({ policies }: EngineClient): Promise<string[]> {
  const refused: string[] = [];
  for (const name of await policies.list()) {
    await policies.get(name).catch((error: unknown) => {
      if (!(error instanceof EngineError)) throw error;
      refused.push(`policy ${name} (${error.message})`);
    });
  }
  return refused;
}

function unserved(release: string, mounts: readonly string[]): QuorateError {
  return new QuorateError(
    'QRT-VERSION-TRIAL',
    `${release} does not serve everything that is in a copy of this cluster: ${mounts.join(', ')}`,
    'Nothing was changed. Correct these policies. Disable these mounts if nobody needs them, move what is in them elsewhere, or stay with the present engine.',
  );
}
