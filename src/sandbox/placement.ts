// Where a copy of the cluster runs: on the local host if it can, and else on one of the cluster's machines.
import { ensureLocal, runtimeConfigurationOf, type StepContext } from '../cluster/index.js';
import { type EngineBinary, type Environment, engineBinary } from '../environment/index.js';
import { hasCode, QuorateError, reasonOf, type SnapshotManifest } from '../schema/index.js';
import { ClusterCopy, type CopyHost, type CopyRequest } from './cluster-copy.js';
import { assertUsable, sealEndpoints } from './cluster-seal.js';
import { probeSandbox } from './isolation.js';
import { standbys } from './machine/candidates.js';
import { type CurrentImage, nullIfUnavailable, openOnMachine } from './machine/host.js';
import { NotServing } from './sandbox.js';

/** No sandbox, no way to unseal a copy, or no binary of the engine for this host. */
export const NO_COPY = ['QRT-FENCE', 'QRT-SHARE-NEEDED', 'QRT-PLATFORM', 'QRT-ENGINE-UNKNOWN'] as const;

/** The engines for a copy, and where it runs. */
export interface Setting {
  readonly next: EngineBinary;
  readonly current: EngineBinary | null;
  readonly host?: CopyHost;
}

/** Restores the copy in a setting and uses it. @param onInitialized called once an empty engine has used the seal */
export type Attempt<T> = (setting: Setting, onInitialized?: () => void) => Promise<T>;

export interface Placement {
  /** For messages. */
  readonly subject: 'the trial' | 'the copy';
  readonly manifest: SnapshotManifest;
  /** Of the engine to compare with; null for none. */
  readonly image: CurrentImage | null;
  /** The machines that may run it, best first. */
  readonly machines: () => Promise<readonly string[]>;
}

/**
 * Restores a snapshot into a copy, which exists while `use` runs.
 *
 * @param onInitialized called before the snapshot is restored
 * @throws QuorateError as {@link ClusterCopy.restore} and {@link openOnMachine}
 */
export function withCopy<T>(
  ctx: StepContext,
  environment: Environment,
  request: Pick<CopyRequest, 'manifest' | 'shares'>,
  use: (copy: ClusterCopy) => Promise<T>,
  onInitialized?: () => void,
): Promise<T> {
  const { manifest } = request;
  const placement: Placement = { subject: 'the copy', manifest, image: null, machines: () => standbys(ctx) };
  return placed(ctx, environment, placement, async ({ next: engine, host }, hasUsedSeal) => {
    const copy = await ClusterCopy.restore(ctx, environment, { ...request, engine, ...(host && { host }) }, () => {
      hasUsedSeal?.();
      onInitialized?.();
    });
    return await use(copy).finally(() => copy.close());
  });
}

/** Makes the attempt on the local host, and on a machine if the local host lacks a sandbox, disk space, the seal or the engine. */
export async function placed<T>(
  ctx: StepContext,
  environment: Environment,
  placement: Placement,
  attempt: Attempt<T>,
): Promise<T> {
  const { spec } = ctx;
  const { image } = placement;
  const { seal } = runtimeConfigurationOf(spec);
  let hasUsedSeal = false;
  try {
    assertUsable(seal);
    // First, so that no engine is downloaded in vain.
    await probeSandbox();
    const next = await engineBinary(environment, spec);
    const current = image && (await engineBinary(environment, spec, image).catch(nullIfUnavailable));
    return await attempt({ next, current }, () => {
      hasUsedSeal = true;
    });
  } catch (error) {
    // Often only the machines have a route to the key service.
    const lacksRoute = error instanceof NotServing && sealEndpoints(seal).length > 0;
    if (hasUsedSeal || !(lacksRoute || hasCode(error, 'QRT-DISK-FULL', ...NO_COPY))) throw error;
    return await onMachine(ctx, environment, placement, error as QuorateError, attempt);
  }
}

/** Uses the first machine that can isolate a copy. If every machine should and none can, that is an error of its own. */
async function onMachine<T>(
  ctx: StepContext,
  environment: Environment,
  { subject, manifest, image, machines }: Placement,
  obstacle: QuorateError,
  attempt: Attempt<T>,
): Promise<T> {
  const failures: unknown[] = [];
  await ensureLocal(ctx.access, manifest);
  for (const machine of await machines()) {
    const announce = () =>
      ctx.progress(`${subject} runs on ${machine}, because it cannot run here (${obstacle.message})`);
    const opening = openOnMachine(ctx, environment, { machine, manifest, image }, announce);
    const host = await opening.catch((error: unknown) => {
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
