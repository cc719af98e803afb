import { expect, test } from 'vitest';
import { acquireEngine } from '../../../../src/engine/index.js';
import { freePort } from '../../../support/aws/aws-server.js';
import { temporaryDir } from '../../../support/lib/helpers.js';

test('says why a build that labs accept is not accepted here, and what is', async () => {
  const options = { cacheDir: await temporaryDir(), mirror: `http://127.0.0.1:${await freePort()}`, env: {} };
  await expect(
    acquireEngine({ name: 'vault', version: '1.21.4' }, { ...options, policy: 'vendor' }),
  ).rejects.toMatchObject({
    message: expect.stringMatching(/conda-forge.*not accepted.*Custody\.lab/),
    fix: expect.stringContaining('Engine.file'),
  });
});
