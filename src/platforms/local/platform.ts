import * as z from 'zod';
import type { Platform } from '../platform.js';
import { localResources } from './resources.js';
import { localSite } from './site.js';

/** This host: machines are processes, or systemd-nspawn machines. */
export const local: Platform = {
  type: 'local',
  place: z.object({ type: z.literal('local') }),
  resources: localResources,
  imageForms: ['process', 'machine'],
  site: async (environment) => localSite(environment),
  images: async () => (await import('./images.js')).localImages,
  discovery: () => null,
  account: null,
};
