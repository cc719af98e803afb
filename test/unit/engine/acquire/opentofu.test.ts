import { mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { acquireOpenTofu, enginePlatform, openTofuInUse } from '../../../../src/engine/index.js';
import { ReleaseSite, sha256 } from '../../../support/engine/acquire/release-site.js';
import { Workspace } from '../../../support/engine/acquire/workspace.js';
import { zipOf } from '../../../support/engine/acquire/zip.js';

const PLATFORM = enginePlatform();
const PROGRAM = '#!/bin/sh\necho tofu\n';
const ARCHIVE = zipOf('tofu', Buffer.from(PROGRAM));
const PATH = `/opentofu/v1.2.3/tofu_1.2.3_${PLATFORM}.zip`;
const RELEASE = {
  version: '1.2.3',
  archives: { [PLATFORM]: sha256(ARCHIVE) },
  fallback: { version: '1.1.0', conda: { [PLATFORM]: { build: 'h1_0', sha256: sha256(Buffer.from('older\n')) } } },
};
let workspace: Workspace;
let site: ReleaseSite;

beforeEach(async () => {
  workspace = await Workspace.create();
  site = await ReleaseSite.start('127.0.0.1');
});
afterEach(() => site.stop().then(() => workspace.remove()));

const options = () => ({
  env: { PATH: workspace.binDir, XDG_CACHE_HOME: workspace.root, QUORATE_ENGINE_MIRROR: site.url },
});
const acquire = () => acquireOpenTofu(options(), RELEASE);
const inUse = () => openTofuInUse(options(), RELEASE);
const dirOf = (version: string) => join(workspace.root, 'quorate/opentofu', `${version}-${PLATFORM}`);
const cached = (version = '1.2.3') => readdirSync(dirOf(version));
const condaHas = (text: string) =>
  workspace.program(
    'micromamba',
    `while [ "$1" != --prefix ]; do shift; done; /bin/mkdir -p "$2/bin"; echo ${text} > "$2/bin/tofu"`,
  );

test("the vendor's release is downloaded once, also by two commands at a time", async () => {
  site.files.set(PATH, ARCHIVE);
  const [path, other] = await Promise.all([acquire(), acquire()]);
  site.files.clear();
  expect([other, await acquire()]).toEqual([path, path]);
  expect(readFileSync(path, 'utf8')).toBe(PROGRAM);
  expect(cached()).toEqual(['tofu']);
});

test('another archive is refused, and does not lead to the fallback', async () => {
  await condaHas('older');
  site.files.set(PATH, zipOf('tofu', Buffer.from('something else')));
  await expect(acquire()).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
  expect(cached()).toEqual([]);
});

test('another program from conda-forge is refused', async () => {
  await condaHas('else');
  await expect(acquire()).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
  expect(cached('1.1.0')).toEqual([]);
});

test('without the vendor the fallback is used with a warning, until a retry a day later succeeds', async () => {
  await condaHas('older');
  const fallback = await acquire();
  expect(readFileSync(fallback, 'utf8')).toBe('older\n');
  expect(inUse()).toMatchObject({ version: '1.1.0', warning: { message: expect.stringContaining('1.2.3') } });

  site.files.set(PATH, ARCHIVE);
  expect(await acquire()).toBe(fallback);
  const yesterday = new Date(Date.now() - 25 * 3_600_000);
  utimesSync(join(dirOf('1.1.0'), 'instead-of-1.2.3'), yesterday, yesterday);
  expect(readFileSync(await acquire(), 'utf8')).toBe(PROGRAM);
  expect(inUse()).toEqual({ version: '1.2.3' });
});

test('an older release that is already in the cache does not prevent the download', async () => {
  mkdirSync(dirOf('1.1.0'), { recursive: true });
  writeFileSync(join(dirOf('1.1.0'), 'tofu'), 'older\n');
  expect(inUse()).toEqual({ version: '1.2.3' });
  site.files.set(PATH, ARCHIVE);
  expect(readFileSync(await acquire(), 'utf8')).toBe(PROGRAM);
});

test('after a truncated download nothing is kept, and the error has the reason of each source', async () => {
  site.files.set(PATH, ARCHIVE);
  site.cutAt = 20;
  const message = expect.stringMatching(/vendor: .* cannot be reached.*\nconda-forge: there is no micromamba/);
  await expect(acquire()).rejects.toMatchObject({ code: 'QRT-TERRAFORM', message });
  expect(cached()).toEqual([]);
});
