import { dirname } from 'node:path';
import {
  type ClusterSpec,
  ensureLocal,
  membersOf,
  runtimeConfigurationOf,
  type StepContext,
  type VersionTrial,
} from '../cluster/index.js';
import { isLockedRelease } from '../engine/index.js';
import { type EngineBinary, type Environment, engineBinary } from '../environment/index.js';
import {
  CERTIFICATE_MOUNT,
  engineRelease,
  hasCode,
  minorOf,
  pluginLabel,
  QuorateError,
  reasonOf,
  rehearseCommand,
  type SnapshotManifest,
} from '../schema/index.js';
import { Baseline, type FailedCheck } from './baseline.js';
import { byCause } from './causes.js';
import { ClusterCopy, type CopyHost, sharesForCopy } from './cluster-copy.js';
import { assertUsable, sealEndpoints } from './cluster-seal.js';
import { probeSandbox } from './isolation.js';
import { type CurrentImage, newMachines, nullIfUnavailable, openOnMachine } from './machine/host.js';
import { type CheckKind, some } from './probes/check.js';
import { NotServing } from './sandbox.js';

/** Checks that have to pass with any release, so that they need no baseline. */
const ABSOLUTE: readonly CheckKind[] = ['mount', 'policy', 'login', 'database'];

type Context = Parameters<VersionTrial>[1];

/** The engines of a trial, and where it runs. */
interface Setting {
  readonly next: EngineBinary;
  readonly current: EngineBinary | null;
  readonly host?: CopyHost;
}

/** Restores the copy in a setting and checks it. @param onInitialized called once an empty engine has used the seal */
type Attempt = (setting: Setting, onInitialized?: () => void) => Promise<void>;

/**
 * The trial that a deploy runs before an unknown release joins: the checks of `quorate rehearse`, first with the current
 * engine and then with that of the stack's image. Without the current binary, only the new engine is checked. It runs
 * on the local host if it can, and else on one of the new machines.
 */
export function versionTrial(environment: Environment): VersionTrial {
  return async (manifest, ctx) => {
    const { spec, progress } = ctx;
    let wasRestored = false;
    try {
      const shares = await sharesForCopy(ctx, manifest);
      const attempt: Attempt = async (setting, onInitialized) => {
        const { next, current, host } = setting;
        const request = { manifest, shares, engine: current ?? next, ...(host && { host }) };
        const copy = await ClusterCopy.restore(ctx, environment, request, onInitialized);
        wasRestored = true;
        await check(copy, setting, shares, ctx).finally(() => copy.close());
      };
      const image = await currentImage(ctx, manifest);
      const obstacle = await tryLocally(environment, ctx, image, attempt);
      if (obstacle) await tryOnMachine(environment, ctx, { manifest, image, obstacle }, attempt);
    } catch (cause) {
      if (wasRestored || !hasCode(cause, ...NO_COPY)) throw cause;
      if (needsCopy(environment, spec, ctx.from)) throw notTried(releaseOf(spec), spec, cause);
      progress(
        `${releaseOf(spec)} was not tried on a copy (${cause.message}); the new nodes are still verified before they vote`,
        'notice',
      );
    }
  };
}

/** @returns why the local host cannot run the trial; null when it has passed */
async function tryLocally(environment: Environment, { spec }: Context, image: CurrentImage | null, attempt: Attempt) {
  const { seal } = runtimeConfigurationOf(spec);
  let hasUsedSeal = false;
  try {
    assertUsable(seal);
    // First, so that no engine is downloaded in vain.
    await probeSandbox();
    const next = await engineBinary(environment, spec);
    const current = image && (await engineBinary(environment, spec, image).catch(nullIfUnavailable));
    await attempt({ next, current }, () => {
      hasUsedSeal = true;
    });
    return null;
  } catch (error) {
    if (hasUsedSeal) throw error;
    // Often only the machines have a route to the key service.
    const lacksRoute = error instanceof NotServing && sealEndpoints(seal).length > 0;
    if (lacksRoute || hasCode(error, ...NO_COPY)) return error as QuorateError;
    throw error;
  }
}

/** Runs the trial on the first new machine that can isolate a copy. A machine that should and cannot holds the deploy. */
async function tryOnMachine(
  environment: Environment,
  ctx: Context,
  { obstacle, ...copy }: { manifest: SnapshotManifest; image: CurrentImage | null; obstacle: QuorateError },
  attempt: Attempt,
): Promise<void> {
  const failures: unknown[] = [];
  await ensureLocal(ctx.access, copy.manifest);
  for (const machine of await newMachines(ctx)) {
    const announce = () =>
      ctx.progress(`the trial runs on ${machine}, because it cannot run here (${obstacle.message})`);
    const host = await openOnMachine(ctx, environment, { machine, ...copy }, announce).catch((error: unknown) => {
      ctx.signal.throwIfAborted();
      if (!hasCode(error, 'QRT-FENCE')) ctx.progress(reasonOf(error));
      failures.push(error);
    });
    if (!host && hasCode(failures[0], 'QRT-FENCE')) break;
    if (!host) continue;
    try {
      return await attempt({ ...host, host });
    } catch (error) {
      throw host.enclosure.failure ?? error;
    } finally {
      await host.enclosure.close();
    }
  }
  const [first = obstacle] = failures;
  if (first === obstacle || !hasCode(first, 'QRT-FENCE')) throw first;
  if (first.message === obstacle.message) throw obstacle;
  throw new QuorateError(obstacle.code, `${obstacle.message}; and ${first.message}`, obstacle.fix, { cause: first });
}

/** @throws QuorateError `QRT-VERSION-TRIAL` */
async function check(copy: ClusterCopy, { next, current }: Setting, shares: readonly string[], ctx: Context) {
  const { spec, signal, progress } = ctx;
  const release = releaseOf(spec);
  const untried = next.isFromImage ? [] : (spec.image_plugins ?? []);
  if (untried.length > 0) progress(`not tried, as only the machines have them: ${untried.map(pluginLabel).join(', ')}`);
  if (!current) progress(`the current engine is not available, so only ${release} is checked`);
  const baseline = await copy.asAdmin((engine) => Baseline.record(engine, [], signal));
  if (current) await copy.restartWith(next, shares);
  const failures = current
    ? await copy.asAdmin((engine) => baseline.regressions(engine))
    : baseline.failing.filter(({ kind }) => ABSOLUTE.includes(kind));
  const causes = byCause(failures)
    .map(([cause]) => cause)
    .filter(({ subject, plugin }) => !ctx.core.includes(subject) && !untried.some(({ name }) => name === plugin));
  for (const one of causes.filter(({ isAdvisory }) => isAdvisory)) {
    progress(`with ${release}, check whether clients rely on ${described(one)}`, 'notice');
  }
  const broken = causes.filter(({ isAdvisory }) => !isAdvisory);
  if (broken.length > 0) throw unserved(release, broken.map(described));
  // The trial itself has logged in with Quorate's auth method.
  const left = baseline
    .untried(release)
    .map(({ subject }) => subject)
    .filter((subject) => !subject.startsWith(`auth/${CERTIFICATE_MOUNT}/`));
  const gaps = left.length > 0 ? `; not tried: ${some(left)}` : '';
  progress(`${release} is active on the copy, and no break was found${gaps}`, 'notice');
}

/** The engine that took the snapshot, and the image of the old machines; null for an engine that Quorate cannot run. */
async function currentImage({ access, spec }: StepContext, { engine }: SnapshotManifest): Promise<CurrentImage | null> {
  const release = engineRelease.safeParse(engine).data;
  if (release === undefined) return null;
  const wanted = membersOf(spec).map(({ image }) => image);
  const old = (await access.platform.machines()).find(({ image }) => !wanted.includes(image));
  return { digest: old?.image ?? '', release };
}

function releaseOf({ engine }: ClusterSpec): string {
  return `${engine.name} ${engine.version}`;
}

/** No sandbox, no way to unseal a copy, or no binary of the engine for this host. */
const NO_COPY = ['QRT-FENCE', 'QRT-SHARE-NEEDED', 'QRT-PLATFORM', 'QRT-ENGINE-UNKNOWN'] as const;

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

function described({ kind, subject, plugin, reason }: FailedCheck): string {
  return `${kind === 'policy' ? 'policy ' : ''}${subject} (${plugin ?? reason})`;
}

function unserved(release: string, broken: readonly string[]): QuorateError {
  return new QuorateError(
    'QRT-VERSION-TRIAL',
    `${release} does not serve everything in a copy of this cluster: ${broken.join(', ')}`,
    'Nothing was changed. Correct these policies, and replace these settings by ones that both releases have. Disable these mounts if nobody needs them, move what is in them elsewhere, or stay with the current engine.',
  );
}
