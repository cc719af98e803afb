import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { onCode } from '../schema/index.js';
import { imageDir } from './process/bake.js';
import { type ImageCondition, inspectImage } from './process/verify.js';

/** An image in the store, with the result of its check. */
export interface StoredImage {
  readonly digest: string;
  readonly path: string;
  readonly state: ImageCondition;
}

const DIR = /^[0-9a-f]{64}$/;
/** Such an image must not keep the others from being listed. */
const OF_NEWER_QUORATE = { condition: 'damaged', reason: 'a newer Quorate wrote its manifest' } as const;

/** Every image of the store, compared with its manifest. Drafts of running bakes are left out. */
export async function listImages(images: string): Promise<StoredImage[]> {
  const names = (await readdir(images).catch(() => [])).filter((name) => DIR.test(name)).sort();
  return await Promise.all(
    names.map(async (name) => ({
      digest: `sha256:${name}`,
      path: join(images, name),
      state: await inspectImage(join(images, name)).catch(onCode(OF_NEWER_QUORATE, 'QRT-OLDER-QUORATE')),
    })),
  );
}

/** Removes an image. The caller has to know that nothing needs it. */
export async function removeImage(images: string, digest: string): Promise<void> {
  await rm(imageDir(images, digest), { recursive: true, force: true });
}
