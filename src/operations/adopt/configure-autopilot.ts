import { type AutopilotConfiguration, type EngineClient, EngineUnreachable } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';

/**
 * Changes autopilot's settings on a cluster that is being adopted. That can deadlock Vault (docs/engine-notes.md), and
 * its leader may have no agent that could restart it.
 *
 * @throws QuorateError `QRT-ADOPT` if the request times out
 */
export async function configureAutopilot(
  engine: EngineClient,
  settings: Partial<AutopilotConfiguration>,
): Promise<void> {
  try {
    await engine.autopilot.configure(settings);
  } catch (cause) {
    if (!(cause instanceof EngineUnreachable && cause.kind === 'timeout' && cause.maybeDelivered)) throw cause;
    throw new QuorateError(
      'QRT-ADOPT',
      cause.message,
      "This request can deadlock Vault's leader. If clients get no answers either, kill the leader's process with SIGKILL, start it, and unseal it. Then run the command again.",
      { cause },
    );
  }
}
