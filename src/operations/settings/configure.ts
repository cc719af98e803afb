import type { JobContext } from '../../cluster/index.js';
import { compareSettings, keepSettings, leaderAddress, refused, revokeForGood } from '../../cluster/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';

/** The settings that were corrected, each with how it differed. */
export interface MendedSettings {
  readonly mended: readonly string[];
}

/**
 * Sets the engine's settings back to what was deployed last.
 *
 * @param root a root token, for when the role `configure` can no longer log in; null to use that role. The token is
 * revoked in the end, so that it is worthless to anybody else who has seen it.
 */
export function configureJob(root: string | null): Preparation<MendedSettings> {
  return async (context): Promise<Job<MendedSettings>> => {
    const engine = await client(context, root);
    const differences = await compareSettings(context, engine);
    const mended: string[] = [];
    const steps: JobStep[] = [
      {
        step: { type: 'mend-settings' },
        reason: differences.join('; '),
        run: () => keepSettings(context, engine, (difference) => mended.push(difference)),
      },
    ];
    return {
      steps: [
        ...(differences.length === 0 ? [] : steps),
        ...(root === null ? [] : [{ ...REVOKE, run: () => revokeForGood(engine) }]),
      ],
      conclude: async () => ({ mended }),
    };
  };
}

const REVOKE: Omit<JobStep, 'run'> = {
  step: { type: 'revoke-root-token' },
  reason: 'it is no longer needed, and it gives full access',
};

async function client(context: JobContext, root: string | null): Promise<EngineClient> {
  const { access, spec } = context;
  const address = await leaderAddress(context);
  if (root !== null) return (await access.logins.connect('configure', address)).withToken(root);
  return await access.logins.as('configure', address).catch((error: unknown) => {
    throw error instanceof EngineError && error.status < 500 ? refused(spec, error) : error;
  });
}
