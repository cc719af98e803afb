import { type HostsSite, hostsSite } from '../../schema/index.js';
import type { Platform } from '../platform.js';
import { hostsResources } from './resources.js';

/** Servers that exist already: each node runs as services of one of them, or in a container. */
export const hosts: Platform<HostsSite> = {
  type: 'hosts',
  siteSchema: hostsSite,
  resources: hostsResources,
  imageForms: [],
  client: async (environment, site) => await (await import('./client.js')).HostsClient.open(environment, site),
  images: () => Promise.reject(new Error('hosts use the images of other platforms')),
  discovery: () => null,
  account: null,
  setUp: async (site) => (await import('./set-up/set-up.js')).setUpOn(site),
  keyService: null,
};
