import { dirname } from 'node:path';
import { type ProviderSite, providerSite } from '../../schema/index.js';
import { NO_SET_UP } from '../no-set-up.js';
import type { Platform } from '../platform.js';
import { machinesResources } from './resources.js';

/** Servers that any Terraform provider creates from a stock system, and that Quorate sets up over SSH. */
export const machines = {
  type: 'machines',
  siteSchema: providerSite,
  resources: machinesResources,
  imageForms: ['stock'],
  client: async (environment, site) => {
    const [{ StockClient }, { askedBy }] = await Promise.all([import('./client.js'), import('./state-command.js')]);
    return new StockClient(environment, askedBy(site, dirname(environment.paths.root)));
  },
  images: async () => (await import('./images.js')).stockImages,
  discovery: () => null,
  account: null,
  setUp: async () => NO_SET_UP,
  keyService: null,
} satisfies Platform<ProviderSite>;
