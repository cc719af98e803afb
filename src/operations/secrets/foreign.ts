import { type EngineClient, EngineError, EngineUnreachable, enginePath } from '../../engine/index.js';
import { Isolation, temporaryPaths } from '../../sandbox/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { assertSameSeal, ForeignCopy, type OpenRequest } from '../rehearse/foreign-copy.js';
import { newestSnapshot } from '../rehearse/newest-snapshot.js';
import { unrecordedRelease } from '../rehearse/route.js';
import { inspectSnapshot } from '../rehearse/snapshot.js';
import { noAccess, type Sides } from './compare.js';
import type { Mounted } from './mounted.js';

/** A snapshot and a running cluster that Quorate does not manage. */
export interface ForeignRequest extends OpenRequest {
  /** A file, a directory, or the URL of a bucket. */
  readonly source: string;
  /** With the user's own token. */
  readonly cluster: EngineClient;
}

/**
 * Opens a snapshot of any cluster in the sandbox, for as long as `use` runs.
 *
 * @throws QuorateError `QRT-SECRET-ACCESS` before any share is asked for, if the cluster does not accept the token
 */
export async function withForeignSnapshot<R>(request: ForeignRequest, use: (sides: Sides) => Promise<R>): Promise<R> {
  const { settings, cluster, source, progress, signal } = request;
  await assertAccepted(cluster);
  const isolation = await Isolation.open(await temporaryPaths(), settings.endpoints, settings);
  let copy: ForeignCopy | undefined;
  try {
    const { file, name } = await newestSnapshot(source, isolation.paths.dir, request);
    progress(`reading ${name}`);
    const snapshot = await inspectSnapshot(file, signal);
    assertSameSeal(snapshot, settings);
    copy = await ForeignCopy.in(isolation, snapshot, request, [cluster.address]);
    const program = await copy.program(snapshot.release ?? unrecordedRelease(request.programs));
    await copy.open(program);
    const [then, now] = [await copy.cluster(), await cluster.sealStatus()];
    if (then.id !== now.cluster_id)
      progress(`the snapshot is of another cluster, ${then.name}, than ${cluster.address}`);
    const isMounted = (mounted: Mounted) => hasMount(cluster, mounted);
    return await use({ restored: copy.engine, cluster, snapshot: name, taken: snapshot.taken, isMounted });
  } finally {
    await copy?.close();
    await isolation.close();
  }
}

async function assertAccepted(cluster: EngineClient): Promise<void> {
  await cluster.write('sys/capabilities-self', { paths: ['sys/capabilities-self'] }).catch((cause: unknown) => {
    if (cause instanceof EngineError && cause.status === 403)
      throw noAccess(`${cluster.address} rejects the token`, cause);
    if (!(cause instanceof EngineError || cause instanceof EngineUnreachable)) throw cause;
    const fix = 'Specify the active node or its load balancer, and with --ca-file the CA that issued its certificate.';
    throw new QuorateError('QRT-SECRET-ACCESS', `${reasonOf(cause)}; nothing was changed`, fix, { cause });
  });
}

/**
 * Users may rarely list the mounts, but may ask for one in which they have any right. For a missing mount, the engine
 * then answers as it does without that right, so the mount counts as gone only if the list shows it.
 */
async function hasMount(cluster: EngineClient, { path }: Mounted): Promise<boolean> {
  const { status } = await cluster.answer({ method: 'GET', path: enginePath('sys/internal/ui/mounts', path) });
  if (status === 200) return true;
  const listed = await (path.startsWith('auth/') ? cluster.auth : cluster.mounts).list().catch(() => null);
  if (listed === null) throw noAccess(`${path} is not mounted, or the token has no rights there`);
  return path.replace(/^auth\//, '') in listed;
}
