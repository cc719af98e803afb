import { dirname } from 'node:path';
import { type ClusterSpec, membersOf, type StepContext, type VersionTrial } from '../cluster/index.js';
import { isLockedRelease, isUnknownRelease } from '../engine/index.js';
import type { Environment } from '../environment/index.js';
import { engineRelease, hasCode, minorOf, QuorateError, type SnapshotManifest } from '../schema/index.js';
import { ClusterCopy, sharesForCopy } from './cluster-copy.js';
import { newMachines } from './machine/candidates.js';
import type { CurrentImage } from './machine/host.js';
import { type Attempt, NO_COPY, placed } from './placement.js';
import { type AuditReader, checkCopy, releaseOf } from './trial-checks.js';

/**
 * The trial that a deploy runs before another minor release, or an unknown one, joins: the checks of `quorate rehearse`, first with the current
 * engine and then with that of the stack's image. It runs on the local host if it can, and else on one of the new machines.
 */
export function versionTrial(environment: Environment, auditLog: AuditReader): VersionTrial {
  return async (manifest, ctx) => {
    const { spec, progress } = ctx;
    let wasRestored = false;
    try {
      const shares = await sharesForCopy(ctx, manifest);
      const attempt: Attempt<void> = async (setting, onInitialized) => {
        const { next, current, host } = setting;
        if (!current && needsCopy(environment, spec, ctx.from)) throw noCurrentEngine();
        const request = { manifest, shares, engine: current ?? next, ...(host && { host }) };
        const copy = await ClusterCopy.restore(ctx, environment, request, onInitialized);
        wasRestored = true;
        await checkCopy(copy, { ...setting, shares, auditLog }, ctx).finally(() => copy.close());
      };
      const image = await currentImage(ctx, manifest);
      const machines = () => newMachines(ctx);
      await placed(ctx, environment, { subject: 'the trial', manifest, image, machines }, attempt);
    } catch (cause) {
      if (wasRestored || !hasCode(cause, ...NO_COPY)) throw cause;
      if (needsCopy(environment, spec, ctx.from)) throw notTried(spec, cause);
      progress(
        `${releaseOf(spec)} was not tried on a copy (${cause.message}); the new nodes are still verified before they vote`,
        'notice',
      );
    }
  };
}

/** The engine that took the snapshot, and the image of the old machines; null for an engine that Quorate cannot run. */
async function currentImage({ access, spec }: StepContext, { engine }: SnapshotManifest): Promise<CurrentImage | null> {
  const release = engineRelease.safeParse(engine).data;
  if (release === undefined) return null;
  const wanted = membersOf(spec).map(({ image }) => image);
  const old = (await access.platform.machines()).find(({ image }) => !wanted.includes(image));
  return { digest: old?.image ?? '', release };
}

/**
 * Whether a person has to allow the version where no copy is possible. A patch release must not wait for that, nor a
 * pair that is known to evaluate policies alike. A binary that no lock has is one that the stack gives, and vouches
 * for, with `Engine.file`.
 */
function needsCopy({ paths }: Environment, { engine }: ClusterSpec, from: string | undefined): boolean {
  if (from === undefined) return true;
  if (minorOf(from) === minorOf(engine.version) || !isUnknownRelease(engine)) return false;
  return isLockedRelease(engine, { projectDir: dirname(paths.root) });
}

function noCurrentEngine(): QuorateError {
  return new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    'the binary of the current engine is not available, so there is nothing to compare with',
    'Fetch it with `quorate engine fetch`.',
  );
}

function notTried(spec: ClusterSpec, cause: QuorateError): QuorateError {
  const { name, version } = spec.engine;
  return new QuorateError(
    'QRT-VERSION-PAIR-UNKNOWN',
    `${releaseOf(spec)} cannot be tried on a copy of this cluster: ${cause.message}`,
    `Nothing was changed. Check a snapshot with \`quorate rehearse --snapshot FILE --to ${name}@${version}\`. Then set \`allowUnknownVersionPair: true\` in the stack for this deploy.`,
    { cause },
  );
}
