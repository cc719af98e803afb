import { EngineError } from '../../engine/index.js';
import { keepSettings, refused } from '../settings/reconcile.js';
import { activeAddress, type StepContext } from './context.js';

/** Corrects the engine's settings with the role `configure`, which can do nothing else. */
export async function correctSettings(context: StepContext): Promise<void> {
  const { access, spec, progress, isBrief } = context;
  const address = await activeAddress(context);
  const engine = await access.logins.as('configure', address).catch((error: unknown) => {
    throw error instanceof EngineError && error.status < 500 ? refused(spec, error) : error;
  });
  await keepSettings(context, engine, (difference) => {
    if (!isBrief) progress(`apply a setting: ${difference}`);
  });
}
