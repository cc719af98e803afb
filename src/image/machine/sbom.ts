import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { ImageManifest } from '../../schema/index.js';

const agentSbom = z.object({ components: z.array(z.unknown()) });

/**
 * Everything that an image is made of, as CycloneDX 1.6 (JSON). It does not contain the time of the bake.
 *
 * @param assets the directory with the agent, and with the list of the libraries that are bundled in it
 */
export function billOfMaterials(
  { digest, engine, agent, plugins = [] }: ImageManifest,
  { packages, node }: Pick<NonNullable<ImageManifest['machine']>, 'packages' | 'node'>,
  assets: string,
): unknown {
  const libraries = agentSbom.parse(JSON.parse(readFileSync(join(assets, 'agent.cdx.json'), 'utf8'))).components;
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'operating-system', name: 'quorate-machine', version: digest } },
    components: [
      component(
        'application',
        engine.name,
        engine.version,
        engine.sha256,
        `pkg:generic/${engine.name}@${engine.version}`,
      ),
      ...plugins.map(({ type, name, version, sha256 }) =>
        component(
          'application',
          `${engine.name}-plugin-${type ? `${type}-` : ''}${name}`,
          version ?? sha256.slice(0, 12),
          sha256,
        ),
      ),
      component('application', 'quorate-agent', agent.sha256.slice(0, 12), agent.sha256),
      ...libraries,
      component('application', 'node', node.version, node.sha256, `pkg:generic/node@${node.version}`),
      ...Object.entries(packages).map(([name, version]) => ({
        type: 'library',
        name,
        version,
        purl: `pkg:deb/debian/${name}@${encodeURIComponent(version)}`,
      })),
    ],
  };
}

function component(type: string, name: string, version: string, sha256: string, purl?: string) {
  return { type, name, version, hashes: [{ alg: 'SHA-256', content: sha256 }], ...(purl ? { purl } : {}) };
}
