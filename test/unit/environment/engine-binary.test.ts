import { expect, test } from 'vitest';
import { engineBinary } from '../../../src/environment/engine-binary.js';
import { environmentPaths } from '../../../src/environment/paths.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';

/** Vault 1.21.3 is only known as a build that its vendor did not make. */
const engine = { name: 'vault', version: '1.21.3' } as const;
const environment = { paths: environmentPaths('/there-is-none', 'prod') };

test('data whose keys are with people is opened by no engine that its vendor did not build', async () => {
  const custody = { type: 'pgp' as const, shares: 1, threshold: 1, recipients: [] };
  await expect(engineBinary(environment, spec(THREE, { engine, custody }))).rejects.toMatchObject({
    code: 'QRT-ENGINE-POLICY',
  });
});
