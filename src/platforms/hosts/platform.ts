import * as z from 'zod';
import type { Platform } from '../platform.js';
import { hostsResources } from './resources.js';

/** Servers that exist already: each node is a systemd-nspawn machine in one of them. */
export const hosts: Platform = {
  type: 'hosts',
  place: z.object({ type: z.literal('hosts') }),
  resources: hostsResources,
  imageForms: [],
  site: async (environment) => new (await import('./site.js')).HostsSite(environment),
  images: () => Promise.reject(new Error('hosts boot the machine images that this host bakes')),
  discovery: () => null,
  account: null,
};
