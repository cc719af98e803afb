import {
  addressOf,
  allMounts,
  assertLed,
  type Convergence,
  findStored,
  type Revocation,
  readPlanContext,
  readRestoreRecord,
} from '../../cluster/index.js';
import { EngineError } from '../../engine/index.js';
import type { Environment } from '../../environment/index.js';
import { sharesForCopy, withCopy } from '../../sandbox/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import type { Preparation } from '../job/job.js';
import { clientOf, type SecretRequest } from './restore.js';

/** What became of one certificate. */
interface RevokedAgain extends Pick<Revocation, 'mount' | 'serial'> {
  /** Why it is still valid; null if it is revoked, or has expired. */
  readonly error: string | null;
}

const PROGRESS_EVERY = 50;

/**
 * Revokes the certificates that the restore of a snapshot made valid again, with the operator's own token. It can be
 * repeated.
 *
 * @throws QuorateError `QRT-REVOKE-AGAIN` if no restore of the snapshot is recorded, or a certificate is still valid
 * after all were tried
 */
export function revokeAgainJob(
  environment: Environment,
  { snapshot, token }: Omit<SecretRequest, 'path'>,
): Preparation<{ readonly snapshot: string; readonly revoked: readonly Omit<RevokedAgain, 'error'>[] }> {
  return async ({ access }) => {
    const record = await readRestoreRecord(access.store, snapshot);
    if (!record) {
      throw new QuorateError(
        'QRT-REVOKE-AGAIN',
        `no restore of snapshot ${snapshot} is recorded`,
        'Specify the id of the snapshot that was restored, as `quorate restore` printed it.',
      );
    }
    const results: RevokedAgain[] = [];
    const mounts = [...new Set(record.revocations.map(({ uuid }) => uuid))];
    return {
      steps: mounts.map((id) => {
        const revocations = record.revocations.filter(({ uuid }) => uuid === id);
        return {
          step: { type: 'revoke-certificates', path: revocations[0]?.mount ?? id },
          reason: `the restore of ${snapshot} made ${revocations.length} valid again`,
          details: async () => revocations.map(({ serial }) => serial),
          run: async (ctx) => {
            for (const result of await revokeInMount(ctx, environment, token, revocations)) results.push(result);
          },
        };
      }),
      conclude: async () => {
        assertRevoked(results);
        return { snapshot, revoked: results.map(({ mount, serial }) => ({ mount, serial })) };
      },
    };
  };
}

async function revokeInMount(
  ctx: Convergence,
  environment: Environment,
  token: string | undefined,
  revocations: readonly Revocation[],
): Promise<readonly RevokedAgain[]> {
  const mounts = await allMounts(ctx.access.logins, await addressOf(ctx, assertLed(await readPlanContext(ctx))));
  const found = mounts.find(({ uuid }) => uuid === revocations[0]?.uuid);
  if (!found) return revocations.map((one) => ({ ...one, error: 'its mount is gone, or in a sealed namespace' }));
  const mount = found.namespace + found.path;
  const engine = await clientOf(ctx, token);
  const results: RevokedAgain[] = [];
  const copies = new Map<string, Promise<ReadonlyMap<string, unknown>>>();
  const revoke = async ({ serial, certificate, safety_snapshot: safety }: Revocation) => {
    try {
      await engine.write(`${mount}revoke`, certificate ? { certificate } : { serial_number: serial });
    } catch (error) {
      if (safety === null || !(error instanceof EngineError && error.says('not found'))) throw error;
      const certificates = copies.get(safety) ?? certificatesIn(ctx, environment, safety, revocations);
      copies.set(safety, certificates);
      await engine.write(`${mount}revoke`, { certificate: (await certificates).get(serial) });
    }
  };
  // One at a time: the engine rebuilds the CRL for each, under a lock.
  for (const one of revocations) {
    ctx.signal.throwIfAborted();
    results.push({ mount, serial: one.serial, error: await revoke(one).then(() => null, reasonOf) });
    if (results.length % PROGRESS_EVERY === 0) ctx.progress(`${results.length} of ${revocations.length}`);
  }
  // With `auto_rebuild`, a revocation reaches the CRL only when that is due.
  if (results.some(({ error }) => error === null)) {
    await engine.read(`${mount}crl/rotate`).catch((error: unknown) => {
      ctx.progress(`if ${mount} has auto_rebuild, its CRL does not list them yet: ${reasonOf(error)}`);
    });
  }
  return results;
}

/** Reads certificates that the restore had no time to fetch from its safety snapshot, in the sandbox. */
async function certificatesIn(ctx: Convergence, environment: Environment, id: string, wanted: readonly Revocation[]) {
  const { manifest } = await findStored(ctx.access, id);
  const shares = await sharesForCopy(ctx, manifest);
  return await withCopy(ctx, environment, { manifest, shares }, (copy) =>
    copy.asReader(async (engine) => {
      const found = new Map<string, unknown>();
      for (const { mount, serial } of wanted) {
        found.set(serial, (await engine.read(`${mount}cert/${serial}`))?.['certificate']);
      }
      return found;
    }),
  );
}

function assertRevoked(results: readonly RevokedAgain[]): void {
  const failed = results.flatMap(({ mount, serial, error }) => (error === null ? [] : `${mount} ${serial}: ${error}`));
  if (failed.length === 0) return;
  throw new QuorateError(
    'QRT-REVOKE-AGAIN',
    [`${failed.length} of ${results.length} certificates are still valid:`, ...failed].join('\n'),
    'Fix the cause, and run the command again. VAULT_TOKEN must be allowed to write MOUNT/revoke; a token from between the snapshot and the restore is invalid. Revoke a CA of the mount itself at MOUNT/issuer/ID/revoke.',
  );
}
