import * as z from 'zod';
import { NO_SET_UP } from '../no-set-up.js';
import type { Platform } from '../platform.js';
import { localClient } from './client.js';
import { localResources } from './resources.js';

/** This host: machines are processes, or systemd-nspawn machines. */
export const local: Platform = {
  type: 'local',
  siteSchema: z.object({ type: z.literal('local') }),
  resources: localResources,
  imageForms: ['process', 'machine'],
  client: async (environment) => localClient(environment),
  images: async () => (await import('./images.js')).localImages,
  discovery: () => null,
  account: null,
  setUp: async () => NO_SET_UP,
  keyService: null,
};
