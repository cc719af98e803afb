import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { resolveEngine } from '../../../../src/engine/acquire/lock/resolve.js';
import {
  acquireEngine,
  acquirePlugin,
  acquireReleased,
  lockEngine,
  lockPlugin,
  readProjectLock,
} from '../../../../src/engine/index.js';
import { Mirror } from '../../../support/engine/acquire/mirror.js';
import { newKey, sha256 } from '../../../support/engine/acquire/release-site.js';
import { Workspace } from '../../../support/engine/acquire/workspace.js';

const BOTH = { amd64: Buffer.from('for amd64'), arm64: Buffer.from('for arm64') };
const BAO = { name: 'openbao', version: '90.1.1' } as const;
const PLUGIN = { name: 'kms-aws', version: 'v0.1.1' };
const stranger = async () => (await newKey('stranger')).privateKey;
let workspace: Workspace;
let mirror: Mirror;

beforeEach(async () => {
  workspace = await Workspace.create();
  mirror = await Mirror.start();
  await workspace.lock([]);
  await mirror.trustIn(workspace.enginesDir);
  await mirror.openbao(BAO.version, BOTH);
  await mirror.plugin(PLUGIN.name, PLUGIN.version, BOTH);
});
afterEach(async () => {
  mirror.stop();
  await workspace.remove();
});

const options = () => ({
  ...workspace.options,
  mirror: mirror.url,
  projectDir: workspace.root,
  architecture: 'amd64' as const,
});
const lockFile = () => join(workspace.root, 'quorate.lock.json');
const locked = () => readProjectLock(workspace.root);

async function expectNothingRecorded(work: Promise<unknown>, code: string): Promise<void> {
  await expect(work).rejects.toMatchObject({ code });
  expect(existsSync(lockFile())).toBe(false);
}

describe('an engine', () => {
  test.each([
    ['openbao', '90.1.2', ['openbao_90.1.2_linux_amd64.tar.gz', 'openbao_90.1.2_linux_arm64.tar.gz']],
    ['openbao', '2.5.5', ['bao_2.5.5_Linux_x86_64.tar.gz', 'bao_2.5.5_Linux_arm64.tar.gz']],
    ['vault', '90.0.1', ['vault_90.0.1_linux_amd64.zip', 'vault_90.0.1_linux_arm64.zip']],
  ] as const)(
    '%s %s is recorded for all architectures, and is then available for each',
    async (name, version, files) => {
      await mirror[name](version, BOTH);
      expect((await lockEngine({ name, version }, options())).changed).toBe(true);
      expect(locked().engines.map(({ artefacts }) => artefacts[0]?.file)).toEqual(files);
      const { path } = await acquireEngine(
        { name, version },
        { ...options(), policy: 'vendor', architecture: 'arm64' },
      );
      expect(await readFile(path)).toEqual(BOTH.arm64);
      expect((await lockEngine({ name, version }, options())).changed).toBe(false);
    },
  );

  test.each([
    ['openbao', 'linux', 'openbao_90.1.3_darwin_arm64.tar.gz'],
    ['vault', 'darwin', 'vault_90.1.3_darwin_arm64.zip'],
  ] as const)(
    '%s that is locked for %s serves labs on macOS, and servers still get Linux',
    async (name, system, file) => {
      const [release, darwin_arm64] = [{ name, version: '90.1.3' }, Buffer.from('for macOS')];
      await mirror[name](release.version, { ...BOTH, darwin_arm64 });
      const arm = { ...options(), architecture: 'arm64', policy: 'vendor' } as const;
      await lockEngine(release, { ...arm, system });
      expect(locked().engines.map(({ artefacts }) => artefacts[0]?.file)).toContain(file);
      expect(await readFile((await acquireEngine(release, { ...arm, system: 'darwin' })).path)).toEqual(darwin_arm64);
      expect(await readFile((await acquireEngine(release, arm)).path)).toEqual(BOTH.arm64);
    },
  );

  test('an old release is the starting point of a rehearsal without any lock', async () => {
    await mirror.openbao('2.4.4', BOTH);
    const { path } = await acquireReleased({ name: 'openbao', version: '2.4.4' }, options());
    expect([await readFile(path), existsSync(lockFile())]).toEqual([BOTH.amd64, false]);
  });

  test("the project's entry wins over that of a later package", async () => {
    await mirror.vault('1.2.3', BOTH);
    const release = { name: 'vault', version: '1.2.3' } as const;
    const { entry } = await lockEngine(release, options());
    await workspace.lock([{ source: 'conda-forge', build: 'b', sha256: 'a'.repeat(64) }]);
    expect(resolveEngine(release, 'lab', workspace.enginesDir, 'amd64', workspace.root)).toEqual(entry);
  });

  test("an architecture that the package has is not recorded, which would change its images' digest", async () => {
    await mirror.vault('1.2.3', BOTH);
    await workspace.lock([{ source: 'conda-forge', build: 'b', sha256: 'a'.repeat(64) }]);
    await mirror.trustIn(workspace.enginesDir);
    const other = process.arch === 'arm64' ? 'amd64' : 'arm64';
    await lockEngine({ name: 'vault', version: '1.2.3' }, { ...options(), architecture: other });
    expect(locked().engines.map(({ platform }) => platform)).toEqual([`linux_${other}`]);
  });

  test("a stranger's signature records nothing", async () => {
    await mirror.openbao(BAO.version, BOTH, await stranger());
    await expectNothingRecorded(lockEngine(BAO, options()), 'QRT-ENGINE-SIGNATURE');
  });

  test('an archive that differs from its signed checksum records nothing', async () => {
    mirror.files.set('/openbao/v90.1.1/openbao_90.1.1_linux_amd64.tar.gz', Buffer.from('something else'));
    await expectNothingRecorded(lockEngine(BAO, options()), 'QRT-ENGINE-CHECKSUM');
  });

  test.each(['checksums.txt', 'openbao_90.1.1_linux_amd64.tar.gz'])('a truncated %s records nothing', async (file) => {
    mirror.cut.add(`/openbao/v90.1.1/${file}`);
    await expectNothingRecorded(lockEngine(BAO, options()), 'QRT-ENGINE-OFFLINE');
  });

  test('a release that the vendor has replaced leaves the lock as it is', async () => {
    await lockEngine(BAO, options());
    const before = locked();
    await mirror.openbao(BAO.version, { amd64: Buffer.from('replaced') });
    await expect(lockEngine(BAO, options())).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
    expect(locked()).toEqual(before);
  });

  test('a release that does not exist gets the nearest ones', async () => {
    for (const version of ['90.0.9', '90.1.0', '90.1.2', '90.1.10']) await mirror.openbao(version, BOTH);
    await expect(lockEngine({ ...BAO, version: '90.1.3' }, options())).rejects.toMatchObject({
      code: 'QRT-ENGINE-UNKNOWN',
      message: 'openbao@90.1.3 does not exist on the mirror',
      fix: 'The nearest releases are 90.1.1, 90.1.2, 90.1.10.',
    });
  });

  test.each(['checksums.txt', 'openbao_90.1.1_linux_amd64.tar.gz'])(
    'a 404 for %s is no network failure',
    async (file) => {
      mirror.files.delete(`/openbao/v90.1.1/${file}`);
      const failure = await lockEngine(BAO, options()).catch((error: unknown) => error);
      expect(String(failure)).toMatch(/^QRT-ENGINE-NOT-FOUND: .*answered 404/s);
      expect(String(failure)).not.toMatch(/network|HTTPS_PROXY/);
    },
  );
});

describe('a plugin', () => {
  test('is recorded for all architectures, and a colleague gets the same binary', async () => {
    await lockPlugin(PLUGIN, options());
    expect(locked().plugins.map((one) => one.plugin_sha256)).toEqual([sha256(BOTH.amd64), sha256(BOTH.arm64)]);
    await rm(workspace.cacheDir, { recursive: true });
    expect(await readFile(await acquirePlugin(PLUGIN, options()))).toEqual(BOTH.amd64);
  });

  test('with a wrong signature, a truncated archive or an unknown version records nothing', async () => {
    await expectNothingRecorded(lockPlugin({ ...PLUGIN, version: 'v9.9.9' }, options()), 'QRT-ENGINE-UNKNOWN');
    await mirror.plugin(PLUGIN.name, PLUGIN.version, { arm64: BOTH.arm64 }, await stranger());
    await expectNothingRecorded(lockPlugin(PLUGIN, options()), 'QRT-ENGINE-SIGNATURE');
    mirror.cut.add('/openbao-plugins/kms-aws-v0.1.1/openbao-plugin-kms-aws_linux_amd64_v1.tar.gz');
    await expectNothingRecorded(lockPlugin(PLUGIN, options()), 'QRT-ENGINE-OFFLINE');
  });

  test('that the vendor has replaced is refused', async () => {
    await lockPlugin(PLUGIN, options());
    await rm(workspace.cacheDir, { recursive: true });
    await mirror.plugin(PLUGIN.name, PLUGIN.version, { amd64: Buffer.from('replaced') });
    for (const use of [acquirePlugin, lockPlugin])
      await expect(use(PLUGIN, options())).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
  });
});

describe('the lock file', () => {
  test('is found from a directory below the project, and read with a BOM and CRLF', async () => {
    await lockEngine(BAO, options());
    const before = locked();
    await writeFile(lockFile(), `\uFEFF${(await readFile(lockFile(), 'utf8')).replaceAll('\n', '\r\n')}`);
    await writeFile(join(workspace.root, 'cdktf.json'), '{}');
    await mkdir(join(workspace.root, 'stacks'));
    expect(readProjectLock(join(workspace.root, 'stacks'))).toEqual(before);
  });

  test('with a merge conflict says so, and is not overwritten', async () => {
    const text = '{\n<<<<<<< HEAD\n=======\n>>>>>>> theirs\n}';
    await writeFile(lockFile(), text);
    await expect(lockEngine(BAO, options())).rejects.toThrow('unresolved merge conflict');
    expect(await readFile(lockFile(), 'utf8')).toBe(text);
  });

  test('of a newer Quorate is refused, and is not overwritten', async () => {
    await writeFile(lockFile(), '{"schema":2}');
    await expect(lockEngine(BAO, options())).rejects.toMatchObject({ code: 'QRT-OLDER-QUORATE' });
    expect(await readFile(lockFile(), 'utf8')).toBe('{"schema":2}');
  });

  test("cannot bring a vendor's key", async () => {
    const { vendors } = JSON.parse(await readFile(join(workspace.enginesDir, 'lock.json'), 'utf8'));
    await writeFile(lockFile(), JSON.stringify({ schema: 1, vendors }));
    const { enginesDir: _, ...ofPackage } = options();
    await expect(lockEngine(BAO, ofPackage)).rejects.toMatchObject({ code: 'QRT-ENGINE-SIGNATURE' });
  });
});
