import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { acquireOpenTofu, enginePlatform } from '../../../../src/engine/index.js';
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
  conda: { [PLATFORM]: { build: 'h1_0', sha256: sha256(Buffer.from(PROGRAM)) } },
};
let workspace: Workspace;
let site: ReleaseSite;

beforeEach(async () => {
  workspace = await Workspace.create();
  site = await ReleaseSite.start('127.0.0.1');
});
afterEach(() => site.stop().then(() => workspace.remove()));

const acquire = () =>
  acquireOpenTofu(
    { env: { PATH: workspace.binDir, XDG_CACHE_HOME: workspace.root, QUORATE_ENGINE_MIRROR: site.url } },
    RELEASE,
  );
const cached = () => readdirSync(join(workspace.root, 'quorate/opentofu', `1.2.3-${PLATFORM}`));

test("the vendor's release is downloaded once, also by two commands at a time", async () => {
  site.files.set(PATH, ARCHIVE);
  const [path, other] = await Promise.all([acquire(), acquire()]);
  site.files.clear();
  expect([other, await acquire()]).toEqual([path, path]);
  expect(readFileSync(path, 'utf8')).toBe(PROGRAM);
  expect(cached()).toEqual(['tofu']);
});

test('another archive is refused', async () => {
  site.files.set(PATH, zipOf('tofu', Buffer.from('something else')));
  await expect(acquire()).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
  expect(cached()).toEqual([]);
});

test('another program from conda-forge is refused', async () => {
  const install = 'while [ "$1" != --prefix ]; do shift; done; /bin/mkdir -p "$2/bin"; echo else > "$2/bin/tofu"';
  await workspace.program('micromamba', install);
  await expect(acquire()).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
  expect(cached()).toEqual([]);
});

test('after a truncated download nothing is kept, and the error has the reason of each source', async () => {
  site.files.set(PATH, ARCHIVE);
  site.cutAt = 20;
  const message = expect.stringMatching(/vendor: .* cannot be reached.*\nconda-forge: there is no micromamba/);
  await expect(acquire()).rejects.toMatchObject({ code: 'QRT-TERRAFORM', message });
  expect(cached()).toEqual([]);
});
