import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { StandInType } from '../../schema/index.js';
import { PROVIDER, providerAttributes } from '../../schema/resources/index.js';
import { defineProvider } from '../framework/index.js';
import type { ProviderService } from '../protocol/index.js';
import { OFFLINE_RESOURCES, type OfflineRun } from './resources.js';
import { standIn } from './stand-in.js';

/**
 * The provider of an offline review. One process serves the apply of the base revision, and the plan after it.
 *
 * @param file has the schemas of the stand-ins, by resource type
 */
export function offlineProvider(file: string): ProviderService {
  const types: Readonly<Record<string, StandInType>> = JSON.parse(readFileSync(file, 'utf8'));
  const shared = { assets: dirname(fileURLToPath(import.meta.url)), sites: new Map() };
  return defineProvider({
    name: PROVIDER.name,
    attributes: providerAttributes,
    configure: async ({ project_dir }): Promise<OfflineRun> => ({ ...shared, projectDir: project_dir }),
    resources: [...OFFLINE_RESOURCES, ...Object.entries(types).map(([type, declared]) => standIn(type, declared))],
  });
}
