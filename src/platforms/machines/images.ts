import { join } from 'node:path';
import {
  architectureOf,
  assertSigned,
  bakeProcessImage,
  imageDir,
  inspectImage,
  nodeProgram,
} from '../../image/index.js';
import { cacheDirectory } from '../../lib/index.js';
import type { Images } from '../platform.js';
import { STOCK_RECIPE } from './recipe.js';

/** Directories of the project with the files from which servers are set up. Nothing is uploaded to the provider. */
export const stockImages: Images = {
  assignsIds: false,
  recipe: () => STOCK_RECIPE,
  bake: async (_, baker) => {
    // Now, so that no server is created that could not be set up.
    await nodeProgram(join(cacheDirectory(), 'node'), baker.signal, architectureOf(baker.inputs));
    return await bakeProcessImage(baker);
  },
  find: async (image, dir) => {
    const { condition } = await inspectImage(imageDir(dir, image.digest), { thorough: false });
    if (condition !== 'intact') return { condition, id: null };
    return await stockImages.assertSigned(image, dir).then(
      () => ({ condition, id: null }),
      () => ({ condition: 'unsigned', id: null }),
    );
  },
  assertSigned: ({ digest, signers }, dir) => assertSigned(imageDir(dir, digest), digest, signers),
  assertBootable: async () => undefined,
};
