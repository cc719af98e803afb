import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { MachineSpec } from '../drivers/index.js';
import { imageDir, inspectImage, ROOT_FILE } from '../image/index.js';
import { QuorateError } from '../schema/index.js';

/**
 * Finds the image for a new machine and the driver that runs it. An image that an nspawn machine boots is compared with
 * its manifest first, because it runs as root.
 *
 * @throws QuorateError `QRT-IMAGE-DAMAGED`
 */
export async function bootable(images: string, digest: string): Promise<Pick<MachineSpec, 'imagePath' | 'driver'>> {
  const imagePath = imageDir(images, digest);
  if (!existsSync(join(imagePath, ROOT_FILE))) return { imagePath, driver: 'process' };
  const found = await inspectImage(imagePath);
  if (found.condition === 'intact') return { imagePath, driver: 'nspawn' };
  throw new QuorateError(
    'QRT-IMAGE-DAMAGED',
    `the image in ${imagePath} is not booted: ${found.condition === 'damaged' ? found.reason : 'it is gone'}`,
    'Somebody changed it after it was baked. Find out who; then deploy again, which bakes it again.',
  );
}
