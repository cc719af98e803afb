import { homedir } from 'node:os';
import { join } from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { describe, onTestFinished, test, vi } from 'vitest';
import { quotedWord } from '../../../src/lib/index.js';
import { withAws } from '../../support/aws/aws-server.js';
import { HAS_ROOT_SSHD, Workstation } from '../../support/channel/workstation.js';
import { Reader } from '../../support/manual/reader.js';
import { serverDirectory, storeServer } from '../../support/state/store-server.js';

const STACK = `import { App, TerraformStack } from 'cdktf';
import { Engine, HaCluster, Platform } from 'quorate';
const app = new App();
const props = { engine: Engine.openbao('2.7.2'), platform: Platform.local(), nodes: 1, deletionProtection: false };
new HaCluster(new TerraformStack(app, 'prod'), 'vault', props);
app.synth();`;

// Accounts, and a colleague's clone, need servers: `e2e/servers` has those lines.
describe.runIf(HAS_ROOT_SSHD)('"Work in a team", typed in a new project', { timeout: 1_800_000 }, () => {
  const aws = withAws();

  test('shares a cluster through a server, and then through buckets', async () => {
    const [reader, cache] = [new Reader(), process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache')];
    onTestFinished(() => reader.remove());
    await reader.install();
    reader.write('main.ts', STACK);
    await reader.type('npx quorate deploy prod');

    const runtime = process.env['XDG_RUNTIME_DIR'];
    const station = await Workstation.create();
    vi.stubEnv('XDG_RUNTIME_DIR', runtime);
    await storeServer(station, 'ops.example.com');
    // Hooks run in reverse order: this one while the server and the credentials for the store still exist.
    onTestFinished(() => reader.remove());
    await reader.type(`export HOME=${quotedWord(station.home)} XDG_CACHE_HOME=${quotedWord(cache)}`);
    const client = new S3Client({ region: 'us-east-1', endpoint: aws.url, forcePathStyle: true });
    for (const Bucket of ['acme-keys', 'acme-state']) await client.send(new CreateBucketCommand({ Bucket }));
    client.destroy();
    Object.assign(reader.fill, { '/srv/quorate/prod': await serverDirectory(), 'https://s3.example.com': aws.url });

    await reader.page('guides/team', async () => {
      reader.skip('sudo groupadd', 'sudo usermod', 'sudo install');
      await reader.next(/store of prod is in ssh:.* state is in ssh:/);
      reader.skip('git commit');
      await reader.type('npx quorate deploy prod', /nothing to do/);
      await reader.next(/store of prod is in s3:\/\/acme-keys.* state is in s3:\/\/acme-state/);
      reader.skip('git commit', 'git clone');
      await reader.next(/ok/, { code: null });
      await reader.next(/nothing to do/);
      await reader.next(/store-move/);
      await reader.next(/deploy done, approved: .* store-move done/);
      await reader.next(/quorate_cluster\.cluster/);
    });
    await reader.type('npx quorate down prod --yes', /prod is gone/);
  });
});
