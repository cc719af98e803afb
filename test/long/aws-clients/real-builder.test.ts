import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EC2Client, RegisterImageCommand } from '@aws-sdk/client-ec2';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Ec2, openEc2 } from '../../../src/cloud-clients/aws/index.js';
import { readImageInputs } from '../../../src/image/index.js';
import { debianBase } from '../../../src/image/machine/base.js';
import { bakeOnEc2 } from '../../../src/platforms/aws/image/bake.js';
import type { Ec2Bake } from '../../../src/platforms/aws/image/builder-bake.js';
import { withAws } from '../../support/aws/aws-server.js';
import { CACHE, HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { assetsInto, sha256 } from '../../support/image/assets.js';
import { MACHINE_TEMPLATES } from '../../support/image/machine-templates.js';
import { EmulatedRegion } from '../../support/platforms/aws/image/emulated-region.js';

const ENGINE = '#!/bin/sh\necho the engine\n';
const REGION = 'eu-west-1';
const BASE = { owner: 'self', name: 'debian-12-amd64-played' };

describe.runIf(HAS_MACHINES)('a builder that is a real machine', () => {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-real-builder-'));
  const server = withAws();
  let region: EmulatedRegion;
  let ec2: Ec2;
  let there: Ec2;
  let assets = '';

  beforeAll(async () => {
    const { root } = await debianBase(join(CACHE, 'bases'));
    mkdirSync(join(dir, 'machines'));
    region = new EmulatedRegion(server.url, join(dir, 'machines'), root);
    const endpoint = await region.listen();
    const emulator = new EC2Client({ region: REGION, endpoint });
    for (const image of [
      { Name: BASE.name, RootDeviceName: '/dev/xvda', Architecture: 'x86_64' },
      { Name: 'for-arm', RootDeviceName: '/dev/xvda', Architecture: 'arm64' },
      { Name: 'other-root', RootDeviceName: '/dev/sda1', Architecture: 'x86_64' },
    ] as const)
      await emulator.send(new RegisterImageCommand(image));
    emulator.destroy();
    ec2 = await openEc2({ region: REGION, endpoint });
    there = await openEc2({ region: 'eu-central-1', endpoint });
    writeFileSync(join(dir, 'engine'), ENGINE);
    assets = assetsInto(join(dir, 'assets'), MACHINE_TEMPLATES);
  }, 300_000);
  afterAll(async () => {
    await region.close();
    rmSync(dir, { recursive: true, force: true });
  }, 60_000);

  const bake = (change: Partial<Ec2Bake> = {}) =>
    bakeOnEc2({
      ec2,
      copies: [],
      location: {
        subnetId: undefined,
        securityGroupIds: [],
        instanceType: 'm6i.large',
        publicAddress: false,
        tags: {},
      },
      base: BASE,
      images: join(dir, 'images'),
      cache: CACHE,
      assets,
      inputs: readImageInputs(assets, 'ami', { name: 'vault', version: '1.21.1', sha256: null }),
      provision: [],
      acquire: async () => ({ path: join(dir, 'engine'), sha256: sha256(ENGINE), source: 'test' }),
      signal: new AbortController().signal,
      progress: () => undefined,
      ...change,
    });

  it.each([
    ['for-arm', 'expected the architecture x86_64, received arm64'],
    ['other-root', '/dev/sda1'],
  ])('is not started from the AMI %s', async (name, reason) => {
    const base = { id: (await ec2.imageNamed(name, BASE.owner))?.id ?? '' };
    await expect(bake({ base })).rejects.toThrow(reason);
    expect(region.machines.size).toBe(0);
  });

  it('leaves nothing when a deploy is interrupted, also from an AMI of the user’s own', async () => {
    const caller = new AbortController();
    const progress = (line: string) => {
      if (line === 'clean it') caller.abort(new Error('the deploy was interrupted'));
    };
    const base = { id: (await ec2.imageNamed(BASE.name, BASE.owner))?.id ?? '' };
    await expect(bake({ base, signal: caller.signal, progress })).rejects.toThrow('the deploy was interrupted');
    expect(region.machines.size).toBe(0);
    expect(readdirSync(join(dir, 'images'))).toEqual([]);
    expect(await ec2.imagesTagged({ 'quorate:image': '*' })).toEqual([]);
  });

  it('becomes a clean image, and is gone afterwards; a second bake does nothing', async () => {
    const { imageId, digest, baked, copies } = await bake({ copies: [there] });
    expect(baked).toBe(true);
    // Only Amazon's resolver is set after the cleaning. Paths below `run/` are mount points.
    const kept = region.found.map((found) => found.filter((path) => !path.startsWith('run/')));
    expect(kept).toEqual([['etc/resolv.conf']]);
    expect(region.machines.size).toBe(0);
    expect(await ec2.imagesTagged({ 'quorate:image': digest })).toEqual([expect.objectContaining({ id: imageId })]);
    expect(await there.imagesTagged({ 'quorate:image': digest })).toEqual([
      expect.objectContaining({ id: copies['eu-central-1'], architecture: 'x86_64' }),
    ]);
    expect(await bake({ copies: [there] })).toEqual({ imageId, digest, copies, baked: false });
    expect(region.found).toHaveLength(1);
  });
});
