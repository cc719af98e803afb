import { QuorateError } from '../protocol/index.js';
import type { NodeClient } from './client/node-client.js';

/** The audit device of every engine. Engines compare name and path, so both are the same on all nodes. */
export const AUDIT_DEVICE = {
  path: 'quorate-file',
  /** Relative to the engine's working directory, which is the machine's own. */
  file: 'logs/audit.log',
  /** Readable by the group, because on nspawn machines the agent reads the file as another user. */
  mode: '0640',
} as const;

/**
 * Makes sure that the engine has its audit device. The token must be allowed to manage audit devices. Engines that do
 * not enable devices through the API enable those in their configuration when they are unsealed.
 *
 * @throws QuorateError `QRT-NO-AUDIT` when such an engine has no audit device
 */
export async function ensureAudit(engine: NodeClient, byApi: boolean): Promise<void> {
  if ((await engine.audit.list())[`${AUDIT_DEVICE.path}/`]) return;
  if (byApi) {
    await engine.audit.enable(AUDIT_DEVICE.path, {
      type: 'file',
      options: { file_path: AUDIT_DEVICE.file, mode: AUDIT_DEVICE.mode },
    });
    return;
  }
  throw new QuorateError(
    'QRT-NO-AUDIT',
    `the engine has no audit device ${AUDIT_DEVICE.path}, though its configuration declares it`,
    'Check `quorate logs ENV` for errors of audit devices, correct templates/engine.hcl.hbs, and deploy again.',
  );
}
