import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { newSshKeyPair } from '../../../../../src/channel/index.js';
import { readImageInputs } from '../../../../../src/image/inputs.js';
import { NODE_RUNTIME } from '../../../../../src/image/machine/node-runtime.js';
import { bakeOnEc2 } from '../../../../../src/platforms/aws/image/bake.js';
import type { Ec2Bake } from '../../../../../src/platforms/aws/image/builder-bake.js';
import { IMAGE_TAG } from '../../../../../src/platforms/aws/image/tags.js';
import { imageDigestOf } from '../../../../../src/schema/index.js';
import { EVERYTHING } from '../../../../support/everything.js';
import { assetsInto, sha256 } from '../../../../support/image/assets.js';
import { MACHINE_TEMPLATES } from '../../../../support/image/machine-templates.js';
import { type Fault, ModelEc2, PINNED } from '../../../../support/platforms/aws/image/model-ec2.js';
import { ModelTime } from '../../../../support/platforms/aws/image/model-time.js';
import { StockMachine } from '../../../../support/platforms/aws/image/stock-machine.js';

const { port } = vi.hoisted(() => ({ port: { of: 22 } }));
vi.mock('../../../../../src/image/machine/remote.js', async (load) => {
  const real = await load<typeof import('../../../../../src/image/machine/remote.js')>();
  const elsewhere: typeof real.waitForSession = (target, signal) =>
    real.waitForSession({ ...target, port: port.of }, signal);
  return { ...real, waitForSession: elsewhere };
});

const ENGINE = 'the engine';
const root = mkdtempSync(join(tmpdir(), 'quorate-ec2-bake-'));
let assets = '';
let machine: StockMachine;
let time: ModelTime;
let ec2: ModelEc2;
let count = 0;

beforeAll(async () => {
  assets = assetsInto(join(root, 'assets'), MACHINE_TEMPLATES);
  writeFileSync(join(root, 'engine'), ENGINE);
  mkdirSync(join(root, 'cache/node'), { recursive: true });
  writeFileSync(join(root, `cache/node/node-${NODE_RUNTIME.version}`), 'node');
  machine = await StockMachine.start();
  port.of = machine.port;
});
afterAll(async () => {
  await machine.stop();
  rmSync(root, { recursive: true, force: true });
});
beforeEach(() => {
  count += 1;
  time = new ModelTime();
  ec2 = regionOf('eu-west-1');
  machine.ran.length = 0;
  machine.answer = (script) => (script.includes("-f='${Package}") ? { stdout: 'systemd\t252.39\n' } : {});
});
afterEach(() => expect(existsSync(dir()) ? readdirSync(dir()).filter((name) => !alive.has(name)) : []).toEqual([]));

/** Drafts of runs that tests left hanging. They are kept, because their process, this one, is still alive. */
const alive = new Set<string>();
const dir = () => join(root, `images-${count}`);
const regionOf = (name: string) => {
  const region = new ModelEc2(name, time);
  region.console = () => machine.console();
  return region;
};
const inputs = () => readImageInputs(assets, 'ami', { name: 'vault', version: '1.21.1', sha256: null });
const bake = (change: Partial<Ec2Bake> = {}) =>
  bakeOnEc2({
    ec2,
    copies: [],
    location: {
      subnetId: undefined,
      securityGroupIds: [],
      instanceType: 'm6i.large',
      publicAddress: false,
      tags: { owner: 'platform' },
    },
    base: PINNED,
    images: dir(),
    cache: join(root, 'cache'),
    assets,
    inputs: inputs(),
    provision: [],
    acquire: async () => ({ path: join(root, 'engine'), sha256: sha256(ENGINE), source: 'test' }),
    signal: new AbortController().signal,
    progress: () => undefined,
    time,
    ...change,
  });
const digest = () => imageDigestOf(inputs());

/** Expects one image of these inputs, and nothing else that costs money. */
function expectOnlyTheImage(): void {
  expect(ec2.alive()).toEqual([]);
  expect(ec2.ours().map(({ tags }) => tags[IMAGE_TAG])).toEqual([digest()]);
}

describe('a bake on EC2', () => {
  it('leaves an image with the digest of its inputs, and no builder', async () => {
    const { imageId, baked } = await bake();
    expect(baked).toBe(true);
    expect(ec2.ours()[0]?.id).toBe(imageId);
    expectOnlyTheImage();
  });

  it('makes nothing when the image exists', async () => {
    const { imageId } = await bake();
    const acquire = vi.fn();
    expect(await bake({ acquire })).toMatchObject({ imageId, baked: false });
    expect(ec2.machines).toHaveLength(1);
    expect(acquire).not.toHaveBeenCalled();
  });

  it('sets up the machine before the steps of a stack, and cleans after them', async () => {
    await bake({ provision: [{ name: 'add a file', script: 'touch /etc/mine' }] });
    const at = (part: string) => machine.ran.findIndex((script) => script.includes(part));
    expect(at('useradd')).toBeLessThan(at('touch /etc/mine'));
    expect(at('touch /etc/mine')).toBeLessThan(at('rm -rf /var/log/journal'));
    expect(at('rm -rf /var/log/journal')).toBeGreaterThan(0);
  });

  it('tags what it creates in the same call, and makes the builder shut itself down', async () => {
    await bake();
    const [{ request } = { request: undefined }] = ec2.machines;
    expect(request?.tags).toMatchObject({ 'quorate:builder': digest(), owner: 'platform' });
    expect(ec2.ours()[0]?.tags).toMatchObject({ owner: 'platform' });
    expect(Date.parse(request?.tags['quorate:expires'] ?? '')).toBeGreaterThan(Date.parse('2026-11-21T12:00:00Z'));
    expect(request?.userData).toContain('--on-active=60min');
    // Without these cloud-init waits for ever: the timer waits for a part of the boot that waits for cloud-init.
    expect(request?.userData).toContain(
      '"--timer-property=DefaultDependencies=no","--property=DefaultDependencies=no"',
    );
  });

  it('trusts only the host key on the console', async () => {
    const other = await newSshKeyPair('');
    ec2.console = () => machine.console(other.publicKey);
    await expect(bake()).rejects.toMatchObject({ code: 'QRT-HOST-KEY' });
    expect(machine.ran).toEqual([]);
    expect(ec2.alive()).toEqual([]);
    expect(ec2.ours()).toEqual([]);
  });

  it('refuses an image that would hold a secret', async () => {
    machine.answer = (script) => (script.includes('grep -lPz') ? { stdout: '/etc/token\n' } : {});
    await expect(bake()).rejects.toMatchObject({ code: 'QRT-IMAGE-UNCLEAN' });
    expect(ec2.alive()).toEqual([]);
    expect(ec2.ours()).toEqual([]);
  });

  it('says where missing packages come from when they cannot be downloaded', async () => {
    machine.answer = (script) => (script.includes('Status-Status') ? { stdout: 'nftables\n' } : {});
    vi.stubEnv('QUORATE_DEBIAN_MIRROR', 'http://127.0.0.1:9/debian');
    onTestFinished(() => void vi.unstubAllEnvs());
    const refused = {
      code: 'QRT-BAKE-PACKAGES',
      message: expect.stringContaining('http://127.0.0.1:9/debian/pool/main/'),
    };
    await expect(bake()).rejects.toMatchObject(refused);
    expect(ec2.alive()).toEqual([]);
  });

  it('uploads large files before it starts a builder, and leaves none in the bucket when it fails', async () => {
    writeFileSync(join(root, 'large'), Buffer.alloc(1_000_000));
    const upload = vi.fn(async () => expect(ec2.machines).toEqual([]));
    const clear = vi.fn(async () => undefined);
    const urlOf = async () => 'https://acme-quorate.example/engine';
    const staging = { location: 's3://acme-quorate/bakes/', upload, urlOf, clear };
    const acquire = async () => ({ path: join(root, 'large'), sha256: 'aa', source: 'test' });
    machine.answer = (script) => (script.includes('useradd') ? { code: 1 } : {});
    await expect(bake({ staging, acquire })).rejects.toThrow('could not make the users');
    expect(upload).toHaveBeenCalledOnce();
    expect(clear).toHaveBeenCalledOnce();
  });

  it('copies the image anew after a copy that failed, and once for two runs at the same time', async () => {
    const there = regionOf('eu-central-1');
    there.imagesFail = 1;
    await expect(bake({ copies: [there] })).rejects.toMatchObject({ code: 'QRT-BAKE-IMAGE' });
    there.lag = 12_000;
    const [one, other] = await Promise.all([bake({ copies: [there] }), bake({ copies: [there] })]);
    expect(there.ours()).toMatchObject([{ id: one.copies['eu-central-1'], fails: false }]);
    expect(other.copies).toEqual(one.copies);
  });

  it('copies the image to every region that is named, once', async () => {
    const there = regionOf('eu-central-1');
    const first = await bake({ copies: [there] });
    expect(await bake({ copies: [there] })).toMatchObject({ copies: first.copies, baked: false });
    expect(there.ours().map(({ id }) => id)).toEqual([first.copies['eu-central-1']]);
  });
});

describe('a bake from an AMI of the user’s own', () => {
  const OWN = 'ami-0123456789abcdef0';
  const own = (change: Partial<ModelEc2['pictures'][number]> = {}) => {
    const hardened = {
      id: OWN,
      name: 'hardened',
      owner: '210987654321',
      tags: {},
      madeAt: 0,
      finishedAt: 0,
      fails: false,
    };
    ec2.pictures.push({ ...hardened, ...change });
    return bake({ base: { id: OWN } });
  };
  const isDebian = (script: string) => (script.includes('/etc/os-release') ? { stdout: 'debian 12\n' } : undefined);

  it('starts the builder from it, with a disk that holds it', async () => {
    const { answer } = machine;
    machine.answer = (script) => isDebian(script) ?? answer(script);
    await own({ rootSize: 20 });
    expect(ec2.machines[0]?.request).toMatchObject({ imageId: OWN, rootSize: 20 });
    expectOnlyTheImage();
  });

  it.each([
    ['does not exist', { id: 'ami-1' }, /expected it to be available in eu-west-1, received none/],
    ['is not amd64', { architecture: 'arm64' }, /expected the architecture x86_64, received arm64/],
    ['has another root device', { rootDevice: '/dev/sda1' }, /expected the root device \/dev\/xvda/],
  ])('is refused before a builder is started when it %s', async (_, change, message) => {
    await expect(own(change)).rejects.toMatchObject({
      code: 'QRT-BASE-IMAGE',
      message: expect.stringMatching(message),
    });
    expect(ec2.machines).toEqual([]);
  });

  it('is refused when it has another system', async () => {
    machine.answer = (script) => (script.includes('/etc/os-release') ? { stdout: 'ubuntu 24.04\n' } : {});
    await expect(own()).rejects.toMatchObject({
      code: 'QRT-BASE-IMAGE',
      message: expect.stringContaining('expected the system debian 12 or 13, received ubuntu 24.04'),
    });
    expect(ec2.alive()).toEqual([]);
  });

  it('is refused with what it needs when its builder shows no host key', async () => {
    ec2.console = () => 'a cloud-init here';
    await expect(own()).rejects.toMatchObject({
      code: 'QRT-BASE-IMAGE',
      fix: expect.stringContaining('cloud-init'),
    });
    expect(ec2.alive()).toEqual([]);
  });
});

describe('a bake in trouble', () => {
  it('waits an hour for an image that is pending, and says so', async () => {
    ec2.imageTakes = 3_600_000;
    const reported: string[] = [];
    const began = time.now();
    await bake({ progress: (line) => reported.push(line) });
    expect(time.now() - began).toBeGreaterThanOrEqual(3_600_000);
    expect(reported.filter((line) => line.includes('is pending after')).length).toBeGreaterThan(5);
    expectOnlyTheImage();
  });

  it('waits for an image that another run began, and bakes none of its own', async () => {
    const stop = new AbortController();
    const interrupted = bake({
      signal: stop.signal,
      progress: (line) => {
        if (line === 'create an image from it')
          ec2.fault = () => (ec2.ours().length > 0 ? stop.abort() : undefined) as undefined;
      },
    });
    await expect(interrupted).rejects.toThrow();
    ec2.fault = () => undefined;
    expect(ec2.ours()).toHaveLength(1);
    expect(await bake()).toMatchObject({ baked: false });
    expect(ec2.machines).toHaveLength(1);
    expectOnlyTheImage();
  });

  it('bakes again after an image that failed', async () => {
    ec2.imagesFail = 1;
    await expect(bake()).rejects.toMatchObject({ code: 'QRT-BAKE-IMAGE' });
    await bake();
    expectOnlyTheImage();
  });

  it.each(['launch', 'createImage', 'terminate', 'stop'])(
    'makes nothing twice when the reply to %s is lost',
    async (call) => {
      ec2.fault = (_, name): Fault | undefined => (name === call ? { kind: 'reply lost' } : undefined);
      await bake();
      expect(ec2.machines).toHaveLength(1);
      expectOnlyTheImage();
    },
  );

  it('copes with an EC2 that lists new resources late', async () => {
    ec2.lag = 12_000;
    await bake();
    expect(ec2.machines).toHaveLength(1);
    expectOnlyTheImage();
  });

  it('waits a while for capacity', async () => {
    ec2.fault = (_, name) =>
      name === 'launch' ? { kind: 'refused', code: 'InsufficientInstanceCapacity', times: 2 } : undefined;
    await bake();
    expectOnlyTheImage();
  });

  it('gives up and leaves nothing when there is no capacity', async () => {
    ec2.fault = (_, name) =>
      name === 'launch' ? { kind: 'refused', code: 'InsufficientInstanceCapacity', times: 99 } : undefined;
    await expect(bake()).rejects.toMatchObject({ code: 'QRT-AWS' });
    expect(ec2.machines).toEqual([]);
  });

  it('never has two builders for two runs at once: the second takes the image of the first', async () => {
    time = new ModelTime(10);
    ec2 = regionOf('eu-west-1');
    const [first, second] = await Promise.all([bake(), bake()]);
    expect(ec2.machines).toHaveLength(1);
    expect(first.imageId).toBe(second.imageId);
    expect([first.baked, second.baked].filter(Boolean).length).toBeGreaterThan(0);
    expectOnlyTheImage();
  });

  it('leaves only the image after the next run, wherever it was killed', async () => {
    await bake();
    const calls = ec2.calls;
    expect(calls).toBeGreaterThan(10);
    for (let call = 1; call <= calls; call += EVERYTHING ? 1 : 4) {
      for (const effect of [false, true]) await expectOnlyTheImageAfterDeath(call, effect);
    }
  });
});

/** Runs a bake whose calls get no reply from this one on, and then another one that completes. */
async function expectOnlyTheImageAfterDeath(call: number, effect: boolean): Promise<void> {
  time = new ModelTime();
  ec2 = regionOf('eu-west-1');
  const doomed = ec2.handle();
  const killed = new Promise<void>((reached) => {
    doomed.fault = (now) => {
      if (now < call) return undefined;
      setImmediate(reached);
      return { kind: 'never returns', effect: effect && now === call };
    };
  });
  void bake({ ec2: doomed }).catch(() => undefined);
  await killed;
  for (const name of existsSync(dir()) ? readdirSync(dir()) : []) alive.add(name);
  await bake();
  expect(ec2.alive(), `killed at call ${call}, effect ${effect}`).toEqual([]);
  expect(ec2.ours(), `killed at call ${call}, effect ${effect}`).toHaveLength(1);
}
