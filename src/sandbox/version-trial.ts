import { dirname } from 'node:path';
import {
  type ClusterSpec,
  membersOf,
  runtimeConfigurationOf,
  type StepContext,
  type VersionTrial,
} from '../cluster/index.js';
import { isLockedRelease } from '../engine/index.js';
import { type Environment, engineBinary } from '../environment/index.js';
import {
  engineRelease,
  minorOf,
  pluginLabel,
  QuorateError,
  rehearseCommand,
  type SnapshotManifest,
} from '../schema/index.js';
import { Baseline } from './baseline.js';
import type { Check, CheckKind } from './checks.js';
import { ClusterCopy, sharesForCopy } from './cluster-copy.js';
import { assertUsable } from './cluster-seal.js';

/** Checks that have to pass with any release, so that they need no baseline. */
const ABSOLUTE: readonly CheckKind[] = ['mount', 'policy', 'login', 'database'];

/**
 * The trial that a deploy runs before an unknown release joins: the checks of `quorate rehearse`, first with the current
 * engine and then with that of the stack's image. Without the current binary, only the new engine is checked.
 */
export function versionTrial(environment: Environment): VersionTrial {
  return async (manifest, work) => {
    const { spec, signal, progress } = work;
    const release = `${spec.engine.name} ${spec.engine.version}`;
    const open = async () => {
      const shares = await sharesForCopy(work, manifest);
      assertUsable(runtimeConfigurationOf(spec).seal);
      const next = await engineBinary(environment, spec);
      const current = await currentEngine(environment, work, manifest);
      const copy = await ClusterCopy.restore(work, environment, { manifest, shares, engine: current ?? next });
      return { shares, next, current, copy };
    };
    const opened = await open().catch((cause: unknown) => {
      if (!(cause instanceof QuorateError && NO_COPY.includes(cause.code))) throw cause;
      if (needsCopy(environment, spec, work.from)) throw notTried(release, spec, cause);
      progress(
        `${release} was not tried on a copy (${cause.message}); the new nodes are still verified before they vote`,
      );
    });
    if (!opened) return;
    const { shares, next, current, copy } = opened;
    const untried = next.isFromImage ? [] : (spec.image_plugins ?? []);
    if (untried.length > 0)
      progress(`not tried, as only the machines have them: ${untried.map(pluginLabel).join(', ')}`);
    try {
      const baseline = await copy.asAdmin((engine) => Baseline.record(engine, [], signal));
      if (current) await copy.restartWith(next, shares);
      const failures = current
        ? [...(await copy.asAdmin((engine) => baseline.regressions(engine)))]
        : [...baseline.failing].filter(([{ kind }]) => ABSOLUTE.includes(kind));
      const mounts = failures.flatMap(([{ kind, subject }]) => (kind === 'mount' ? subject : []));
      const broken = failures.filter(([{ kind, subject, plugin }]) => {
        // Everything in a mount that does not respond fails for the same reason.
        if (kind !== 'mount' && mounts.some((mount) => subject.startsWith(mount))) return false;
        return !work.core.includes(subject) && !untried.some(({ name }) => name === plugin);
      });
      if (broken.length > 0) throw unserved(release, broken.map(described));
      progress(`${release} is active on the copy, serves every mount, and lets clients log in`);
    } finally {
      await copy.close();
    }
  };
}

/** The engine that took the snapshot; null if it is not available on the local host. */
async function currentEngine(environment: Environment, { access, spec }: StepContext, { engine }: SnapshotManifest) {
  const release = engineRelease.safeParse(engine).data;
  if (release === undefined) return null;
  const wanted = membersOf(spec).map(({ image }) => image);
  const old = (await access.platform.machines()).find(({ image }) => !wanted.includes(image));
  return await engineBinary(environment, spec, { digest: old?.image ?? '', release }).catch((error: unknown) =>
    error instanceof QuorateError ? null : Promise.reject(error),
  );
}

/** No sandbox, no way to unseal a copy, or no binary of the engine for this host. */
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
    `Nothing was changed. Try it on a local copy first: ${rehearseCommand(environment)}, with the current version and then with the new one. Then set \`allowUnknownVersionPair: true\` in the stack.`,
    { cause },
  );
}

function described([{ kind, subject, plugin }, reason]: readonly [Check, string]): string {
  return `${kind === 'policy' ? 'policy ' : ''}${subject} (${plugin ?? reason})`;
}

function unserved(release: string, mounts: readonly string[]): QuorateError {
  return new QuorateError(
    'QRT-VERSION-TRIAL',
    `${release} does not serve everything in a copy of this cluster: ${mounts.join(', ')}`,
    'Nothing was changed. Correct these policies. Disable these mounts if nobody needs them, move what is in them elsewhere, or stay with the current engine.',
  );
}
