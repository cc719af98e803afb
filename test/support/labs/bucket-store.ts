import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { CreateBucketCommand, ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3';
import { startAws } from '../aws/aws-server.js';
import { Trouble } from '../aws/trouble.js';
import type { Lab } from './lab.js';

const [Bucket, region] = ['environments', 'eu-west-1'] as const;

export type BucketStore = Awaited<ReturnType<typeof startBucketStore>>;

/** A bucket for the stores of labs, which they reach through a way that can fail. */
export async function startBucketStore() {
  const root = mkdtempSync(path.join(tmpdir(), 'shared-store-'));
  const file = path.join(root, 'credentials');
  writeFileSync(file, '[default]\naws_access_key_id = tests\naws_secret_access_key = of-no-use-elsewhere\n');
  const server = await startAws();
  const trouble = new Trouble(server.url);
  const endpoint = await trouble.listen();
  const credentials = { accessKeyId: 'tests', secretAccessKey: 'of-no-use-elsewhere' };
  const client = new S3Client({ region, endpoint: server.url, forcePathStyle: true, credentials });
  await client.send(new CreateBucketCommand({ Bucket, CreateBucketConfiguration: { LocationConstraint: region } }));
  return {
    trouble,
    nameIn({ dir, environment }: Lab): void {
      const project = path.join(dir, 'cdktf.json');
      const location = { bucket: Bucket, region, prefix: `${environment}/`, endpoint, credentials_file: file };
      const context = { quorate: { stores: { [environment]: location } } };
      writeFileSync(project, JSON.stringify({ ...JSON.parse(readFileSync(project, 'utf8')), context }));
    },
    async keysOf({ environment }: Lab): Promise<string[]> {
      const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket, Prefix: environment }));
      return Contents.map(({ Key = '' }) => Key.slice(environment.length + 1));
    },
    async stop(): Promise<void> {
      client.destroy();
      await trouble.close();
      await server.stop();
      rmSync(root, { recursive: true, force: true });
    },
  };
}
