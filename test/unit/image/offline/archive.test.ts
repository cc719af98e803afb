import { mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CarriedFile, readArchive, writeArchive } from '../../../../src/image/offline/archive.js';
import { sha256Of } from '../../../../src/lib/checksum.js';

/** Longer than one piece of a stream, and no multiple of tar's blocks. */
const LARGE = Buffer.alloc(300_001, 'engine');
const BLOCK = 512;
let dir: string;
let archive: string;
let files: CarriedFile[];

beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'quorate-archive-'));
  archive = join(dir, 'offline.tar');
  files = [
    { name: 'engines/large', path: join(dir, 'large') },
    { name: 'packages/small', path: join(dir, 'small') },
  ];
  await writeFile(join(dir, 'large'), LARGE);
  await writeFile(join(dir, 'small'), 'small');
});

afterEach(() => rm(dir, { recursive: true, force: true }));

const read = () => mkdtemp(join(dir, 'in-')).then((target) => readArchive(archive, target));

test('gives back every file, and the same files give the same archive', async () => {
  const sha256 = await writeArchive(archive, files);
  expect(await sha256Of(archive)).toBe(sha256);
  const unpacked = await read();
  expect(unpacked.sha256).toBe(sha256);
  expect([...unpacked.files.keys()]).toEqual(['engines/large', 'packages/small']);
  expect(await readFile(unpacked.files.get('engines/large') ?? '')).toEqual(LARGE);
  expect(await writeArchive(`${archive}.2`, files)).toBe(sha256);
});

test('never replaces a file that is there', async () => {
  await writeFile(archive, 'mine');
  await expect(writeArchive(archive, files)).rejects.toMatchObject({ code: 'QRT-EXPORT' });
  expect(await readFile(archive, 'utf8')).toBe('mine');
});

test('names the file that was changed', async () => {
  await writeArchive(archive, files);
  const bytes = await readFile(archive);
  bytes[bytes.indexOf('small', bytes.lastIndexOf('packages/small') + BLOCK)] = 0x53;
  await writeFile(archive, bytes);
  await expect(read()).rejects.toMatchObject({
    code: 'QRT-ARCHIVE',
    message: expect.stringContaining('packages/small was changed: expected sha256'),
  });
});

test.each([
  ['within a file', (bytes: Buffer) => bytes.indexOf('engineengine') + 1_000, 'engines/large'],
  ['between two files', (bytes: Buffer) => bytes.lastIndexOf('packages/small'), 'packages/small'],
  ['at its beginning', () => 0, 'manifest.json'],
])('names the file where an archive was cut off %s', async (_, at, name) => {
  await writeArchive(archive, files);
  await truncate(archive, at(await readFile(archive)));
  await expect(read()).rejects.toMatchObject({ code: 'QRT-ARCHIVE', message: expect.stringContaining(name) });
});

test('refuses a file that is no archive, and one that is not there', async () => {
  await writeFile(archive, LARGE);
  await expect(read()).rejects.toMatchObject({ code: 'QRT-ARCHIVE' });
  await rm(archive);
  await expect(read()).rejects.toMatchObject({ code: 'QRT-ARCHIVE', message: expect.stringContaining('ENOENT') });
});
