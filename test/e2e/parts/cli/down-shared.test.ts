import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { describe, expect, test } from 'vitest';
import { downCommand } from '../../../../src/cli/down.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { withAws } from '../../../support/aws/aws-server.js';
import { call } from '../../../support/cli/called.js';
import { emptyProject } from '../../../support/cli/project.js';

describe('quorate down in a clone of a project whose store is in a bucket', () => {
  const aws = withAws();

  test('says that it deletes the keys there, and that nothing is left the second time', async () => {
    const location = { bucket: 'acme', region: 'us-east-1', endpoint: aws.url, prefix: 'prod/' };
    await new S3({ region: location.region, endpoint: aws.url, forcePathStyle: true }).createBucket({ Bucket: 'acme' });
    const dir = await emptyProject();
    const project = { context: { quorate: { stores: { prod: location } } } };
    writeFileSync(path.join(dir, 'cdktf.json'), JSON.stringify(project));
    const { signer, store, paths } = openEnvironment(dir, 'prod');
    await signer.prepare();
    expect(existsSync(paths.home)).toBe(false);

    const { exitCode, stderr } = await call(downCommand, dir, ['prod']);
    expect(stderr).toBe(`prod is gone: shares and keys of all operators in ${store.location}\n`);
    expect(exitCode).toBe(0);
    expect(await store.list('')).toEqual([]);
    expect((await call(downCommand, dir, ['prod'])).stderr).toBe('prod: there is nothing here\n');
  });
});
