import {
  addressOf,
  assertLed,
  type Convergence,
  chooseSnapshot,
  confirmedKeys,
  readPlanContext,
} from '../../cluster/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import type { Environment } from '../../environment/index.js';
import { sharesForCopy, withCopy } from '../../sandbox/index.js';
import { type Job, jobEndingWith, type Preparation } from '../job/job.js';
import { diffSecrets, noAccess, restoreSecrets, type SecretDiff, type SecretRestore, type Sides } from './compare.js';
import { type Mounted, mountedAt } from './mounted.js';

/** Which secrets of which snapshot an operator wants. */
export interface SecretRequest {
  /** As clients write it, for example `secret/app/db`; with a trailing slash, everything below it. */
  readonly path: string;
  /** Id of the snapshot, or `latest`. */
  readonly snapshot: string;
  /** The operator's own token; without one the role `admin`, which exists by default only in a lab. */
  readonly token: string | undefined;
}

/** Compares a secret, or everything below a path, with a snapshot. Only this process sees the values. */
export function secretDiffJob(environment: Environment, request: SecretRequest): Preparation<SecretDiff> {
  return secretJob(environment, request, 'compare', (sides) => diffSecrets(sides, request.path));
}

/**
 * Restores a secret, or everything below a path, from a snapshot, with the operator's own login.
 *
 * @param overwrite also restore secrets that exist with other content
 */
export function secretRestoreJob(
  environment: Environment,
  request: SecretRequest & { readonly overwrite: boolean },
): Preparation<SecretRestore> {
  return secretJob(environment, request, 'restore', (sides) => restoreSecrets(sides, request.path, request.overwrite));
}

function secretJob<R>(
  environment: Environment,
  { path, snapshot, token }: SecretRequest,
  verb: 'compare' | 'restore',
  act: (sides: Sides) => Promise<R>,
): Preparation<R> {
  return async (context): Promise<Job<R>> => {
    const { access, spec } = context;
    const entry = await confirmedKeys(access, spec);
    const { manifest } = await chooseSnapshot(context, await readPlanContext(context), snapshot, entry.cluster_id);
    // Get the shares first: a job that cannot unseal the copy must not begin.
    const shares = await sharesForCopy(context, manifest);
    return jobEndingWith({
      step: { type: 'open-secrets', verb, path, snapshot: manifest.id },
      reason: 'it is opened in a copy that can reach only the seal; nothing else in the cluster is changed',
      run: (ctx) =>
        withCopy(ctx, environment, { manifest, shares }, async (copy) => {
          const cluster = await clientOf(ctx, token);
          const isMounted = (mounted: Mounted) => isThere(ctx, mounted);
          const { id, taken } = manifest;
          return await copy.asReader((restored) => act({ restored, cluster, snapshot: id, taken, isMounted }));
        }),
    });
  };
}

/** Whether the cluster has this engine or method. Asked as `operator`, who may list them. */
async function isThere(ctx: Convergence, { path }: Mounted): Promise<boolean> {
  const engine = await ctx.access.logins.as('operator', await addressOf(ctx, assertLed(await readPlanContext(ctx))));
  return (await mountedAt(engine, path))?.path === path;
}

/** A client with the operator's own rights. @throws QuorateError `QRT-SECRET-ACCESS` */
export async function clientOf(ctx: Convergence, token: string | undefined): Promise<EngineClient> {
  const { logins } = ctx.access;
  const address = await addressOf(ctx, assertLed(await readPlanContext(ctx)));
  if (token !== undefined) return (await logins.connect('operator', address)).withToken(token);
  try {
    return await logins.as('admin', address);
  } catch (error) {
    if (!(error instanceof EngineError) || ![400, 403].includes(error.status)) throw error;
    throw noAccess(`${ctx.spec.environment} has no role admin, and no token was given`, error);
  }
}
