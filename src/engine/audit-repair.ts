import { serialized } from '../lib/index.js';
import { AUDIT_DEVICE, ensureAudit } from './audit-device.js';
import type { EngineClient } from './client/index.js';

/** Path to which {@link makeWayForConfigured} moves the device. */
const FORMER_PATH = 'quorate-former';

/**
 * Makes room for an engine that declares {@link AUDIT_DEVICE} in its configuration. A device that was enabled through
 * the API is in the storage, and such an engine refuses to lead if the storage has a device with the same path. So the
 * device moves to another path. At least one device is enabled at all times. Can be repeated, also
 * concurrently: nodes join in parallel.
 */
export function makeWayForConfigured(engine: EngineClient): Promise<void> {
  return serialized(`audit devices of ${engine.address}`, () => moveDevice(engine));
}

async function moveDevice(engine: EngineClient): Promise<void> {
  const devices = await engine.audit.list();
  const device = devices[`${AUDIT_DEVICE.path}/`];
  if (!device) return;
  if (!devices[`${FORMER_PATH}/`]) {
    // An engine refuses two devices with the same file path. The prefix `./` makes it another text for the same file.
    const options = { ...device.options, file_path: `./${AUDIT_DEVICE.file}` };
    await engine.audit.enable(FORMER_PATH, { type: 'file', options });
  }
  await engine.audit.disable(AUDIT_DEVICE.path);
}

/**
 * Describes what is wrong with the engine's audit device; null if nothing is. @param byApi whether the stack's engine
 * enables devices through the API
 */
export async function auditDifference(engine: EngineClient, byApi: boolean): Promise<string | null> {
  const devices = await engine.audit.list();
  const device = devices[`${AUDIT_DEVICE.path}/`];
  const former = devices[`${FORMER_PATH}/`];
  // While the previous engine still is the leader, it writes its log through the device at the other path.
  if (!device) return former && !byApi ? null : 'is missing';
  if (device.type !== 'file' || device.options['file_path'] !== AUDIT_DEVICE.file) {
    return `writes elsewhere than to ${AUDIT_DEVICE.file}`;
  }
  return former ? "still has the previous engine's device as well" : null;
}

/** Corrects the audit devices. @throws as {@link ensureAudit} */
export async function mendAudit(engine: EngineClient, byApi: boolean): Promise<void> {
  await removeOtherAudit(engine);
  await ensureAudit(engine, byApi);
  if ((await engine.audit.list())[`${FORMER_PATH}/`]) await engine.audit.disable(FORMER_PATH);
}

/** Disables a device that has the right path but writes to another file, because a device cannot be changed. */
async function removeOtherAudit(engine: EngineClient): Promise<void> {
  const device = (await engine.audit.list())[`${AUDIT_DEVICE.path}/`];
  if (device && device.options['file_path'] !== AUDIT_DEVICE.file) await engine.audit.disable(AUDIT_DEVICE.path);
}

/** File audit devices whose mode makes the log executable, as `path (mode 0755)`. Newer engines refuse them. */
export async function executableAudit(engine: Pick<EngineClient, 'audit'>): Promise<readonly string[]> {
  const devices = Object.entries(await engine.audit.list());
  return devices.flatMap(([path, { type, options }]) => {
    const { mode = '' } = options;
    return type === 'file' && isExecutableMode(mode) ? [`${path} (mode ${mode})`] : [];
  });
}

/** Whether the `mode` of an audit device, in octal digits, makes its file executable. */
export function isExecutableMode(mode: string): boolean {
  return (Number.parseInt(mode, 8) & 0o111) !== 0;
}
