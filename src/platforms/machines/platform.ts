import { type ProviderSite, providerSite } from '../../schema/index.js';
import type { Platform } from '../platform.js';
import { machinesResources } from './resources.js';

/** Servers that any Terraform provider creates from a stock system, and that Quorate sets up over SSH. */
export const machines = {
  type: 'machines',
  place: providerSite,
  resources: machinesResources,
  imageForms: ['stock'],
  site: async (environment, place) => new (await import('./site.js')).StockSite(environment, place),
  images: async () => (await import('./images.js')).stockImages,
  discovery: () => null,
  account: null,
} satisfies Platform<ProviderSite>;
