import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TerraformStack, Testing } from 'cdktf';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { acquireOpenTofu, OPENTOFU } from '../../../src/engine/index.js';
import { assertBuiltFor } from '../../../src/image/index.js';
import { Custody, Engine, HaCluster, type HaClusterProps, Platform, Seal } from '../../../src/index.js';
import { ReleaseSite } from '../../support/engine/acquire/release-site.js';
import { temporaryDir } from '../../support/lib/helpers.js';

afterEach(() => vi.restoreAllMocks());

function onAppleSilicon(): void {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
  vi.spyOn(process, 'arch', 'get').mockReturnValue('arm64');
}

function imageOf(platform: Platform, more: Partial<HaClusterProps> = {}) {
  const stack = new TerraformStack(Testing.app(), 'lab');
  const engine = Engine.openbao('2.7.2');
  new HaCluster(stack, 'vault', { engine, platform, nodes: 1, custody: Custody.lab(), ...more });
  return JSON.parse(Testing.synth(stack)).resource.quorate_image.image;
}

test('servers get the same image from a Mac as from Linux, and a lab another', () => {
  const servers = () => imageOf(Platform.hosts([{ address: '10.0.0.11' }]));
  const [forServers, forLab] = [servers(), imageOf(Platform.local({ architecture: 'arm64' }))];
  onAppleSilicon();
  expect(servers()).toEqual(forServers);
  expect(imageOf(Platform.local())).toEqual({ ...forLab, digest: expect.not.stringContaining(forLab.digest) });
});

test('a lab on a Mac rejects the peer seal, and says how to lock a release for macOS', () => {
  onAppleSilicon();
  expect(() => imageOf(Platform.local(), { nodes: 3, seal: Seal.peers() })).toThrow(/^Seal.peers\(\) needs Linux/);
  expect(() => imageOf(Platform.local(), { engine: Engine.vault('1.21.4') })).toThrow(
    expect.objectContaining({
      message: expect.stringContaining('no checksums of vault@1.21.4 for darwin_arm64'),
      fix: expect.stringContaining('`npx quorate engine add vault@1.21.4`'),
    }),
  );
});

test("a Mac's own binary is rejected for servers", async () => {
  const file = join(await temporaryDir(), 'bao');
  writeFileSync(file, Buffer.from('cffaedfe0c000001', 'hex'));
  await expect(assertBuiltFor(file, 'arm64')).rejects.toThrow('received one for macOS');
});

test('OpenTofu is downloaded and verified on Apple silicon and on Intel Macs', async () => {
  const site = await ReleaseSite.start('127.0.0.1');
  onTestFinished(() => site.stop());
  for (const platform of ['darwin_arm64', 'darwin_amd64'])
    site.files.set(`/opentofu/v${OPENTOFU.version}/tofu_${OPENTOFU.version}_${platform}.zip`, Buffer.from('another'));
  const env = { XDG_CACHE_HOME: await temporaryDir(), QUORATE_ENGINE_MIRROR: site.url };
  onAppleSilicon();
  await expect(acquireOpenTofu({ env })).rejects.toThrow(/darwin_arm64.zip: expected sha256 [0-9a-f]{64}/);
  vi.spyOn(process, 'arch', 'get').mockReturnValue('x64');
  await expect(acquireOpenTofu({ env })).rejects.toThrow(/darwin_amd64.zip: expected sha256 [0-9a-f]{64}/);
});
