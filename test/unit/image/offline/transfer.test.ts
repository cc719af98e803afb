import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Entry, Platform } from '../../../../src/constructs/index.js';
import { acquireEngine } from '../../../../src/engine/index.js';
import { bakeProcessImage, readImageInputs } from '../../../../src/image/index.js';
import { debianBase, packBase, packedBase } from '../../../../src/image/machine/base.js';
import { takeInMachineFile } from '../../../../src/image/offline/machine-files.js';
import { exportCaches, importCaches } from '../../../../src/image/offline/transfer.js';
import { sha256 } from '../../../support/engine/acquire/release-site.js';
import { Workspace } from '../../../support/engine/acquire/workspace.js';
import { assetsWith } from '../../../support/image/assets.js';

const PROGRAM = '#!/bin/sh\necho engine\n';
const RELEASE = { name: 'vault', version: '1.2.3' } as const;
const { signal } = new AbortController();
let workspace: Workspace;
let archive: string;

/** A lock that accepts the program on PATH: the only source in these tests. */
beforeEach(async () => {
  workspace = await Workspace.create();
  archive = join(workspace.root, 'offline.tar');
  await workspace.program('vault', PROGRAM.replace('#!/bin/sh\n', '').trimEnd());
  await lock(sha256(Buffer.from(PROGRAM)));
});

afterEach(() => workspace.remove());

const lock = (engine_sha256?: string) =>
  workspace.lock([
    { source: 'vendor', file: 'vault.zip', sha256: 'c'.repeat(64), ...(engine_sha256 && { engine_sha256 }) },
  ]);

const here = () => ({ ...workspace.options, cache: workspace.root, signal });

/** The caches of a computer that has nothing and reaches nothing. */
const there = () => {
  const cache = join(workspace.root, 'there');
  return { ...here(), cache, cacheDir: join(cache, 'engines'), env: { PATH: '' } };
};

/** Bakes an image there, of the engine that its cache has. */
async function bakeThere() {
  const assets = assetsWith({ 'engines/lock.json': await readFile(join(workspace.enginesDir, 'lock.json'), 'utf8') });
  const inputs = readImageInputs(assets, 'process', { ...RELEASE, sha256: null });
  const acquire = () => acquireEngine(RELEASE, there());
  return await bakeProcessImage({ images: join(workspace.root, 'images'), assets, inputs, acquire });
}

test('a computer that reaches no source of an engine bakes an image with what another one has exported', async () => {
  await mkdir(join(workspace.root, 'images'));
  await expect(bakeThere()).rejects.toThrow('is not available from any source');
  const { names } = await exportCaches(archive, [RELEASE], { ...here(), machines: false });
  expect(await importCaches(archive, null, there())).toEqual(names);
  const { path } = await acquireEngine(RELEASE, there());
  expect(path).toContain(there().cacheDir);
  expect(await readFile(path, 'utf8')).toBe(PROGRAM);
  expect(await readdir(there().cache)).toEqual(['engines']);
  const image = await bakeThere();
  expect(image.baked).toBe(true);
  expect(await readFile(join(image.path, 'engine', 'vault'), 'utf8')).toBe(PROGRAM);
});

test('a program that the lock there does not accept is refused, whatever the file says of itself', async () => {
  await exportCaches(archive, [RELEASE], { ...here(), machines: false });
  await lock('d'.repeat(64));
  await expect(importCaches(archive, null, there())).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
  await workspace.lock([]);
  await expect(importCaches(archive, null, there())).rejects.toMatchObject({ code: 'QRT-ENGINE-UNKNOWN' });
  expect(await readdir(there().cacheDir)).toEqual([]);
});

test('what nobody there knows the checksum of is taken in only with that of the whole file', async () => {
  const { sha256: sum } = await exportCaches(archive, [RELEASE], { ...here(), machines: false });
  await lock();
  await expect(importCaches(archive, null, there())).rejects.toMatchObject({
    code: 'QRT-ARCHIVE-SUM',
    message: expect.stringContaining('engines/vault-1.2.3'),
  });
  await expect(importCaches(archive, 'e'.repeat(64), there())).rejects.toMatchObject({ code: 'QRT-ARCHIVE-SUM' });
  await importCaches(archive, sum, there());
  expect((await acquireEngine(RELEASE, there())).source).toBe('vendor');
});

const hostPackages = (entry: Entry) =>
  Platform.hosts([{ address: '10.0.0.11', nodeAddresses: ['10.0.0.21'] }], { entry }).imagePackages;

test.for([
  { of: 'machines', more: [] },
  { of: 'hosts', more: hostPackages(Entry.at('vault.example.com')) },
  { of: 'hosts with a virtual IP address', more: hostPackages(Entry.virtualIp('10.0.0.10')) },
])('a packed base of $of is that of another cache, and one made in another way is refused', async ({ more }) => {
  const kind = { architecture: 'amd64', more } as const;
  const id = packedBase(kind).replace('.tar', '');
  const made = join(workspace.root, 'bases', id);
  await mkdir(join(made, 'root', 'etc'), { recursive: true });
  await writeFile(join(made, 'root', 'etc', 'debian_version'), '12.12\n');
  const record = { sha256: 'f'.repeat(64), packages: { systemd: '252' } };
  await writeFile(join(made, 'base.json'), JSON.stringify(record));
  await packBase(join(workspace.root, 'bases'), archive, kind, signal);
  const other = join(workspace.root, 'there');
  await expect(takeInMachineFile(other, { name: 'bases/0000.tar', path: archive }, signal)).rejects.toMatchObject({
    code: 'QRT-ARCHIVE',
  });
  await takeInMachineFile(other, { name: `bases/${id}.tar`, path: archive }, signal);
  const base = await debianBase(join(other, 'bases'), signal, 'amd64', more);
  expect(base).toEqual({ root: join(other, 'bases', id, 'root'), ...record });
  expect(await readFile(join(base.root, 'etc', 'debian_version'), 'utf8')).toBe('12.12\n');
});
