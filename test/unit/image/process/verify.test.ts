import { mkdirSync, renameSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { inspectImage, listImages, readManifest } from '../../../../src/image/index.js';
import type { ImageManifest } from '../../../../src/schema/index.js';
import { assetsWith, sha256 } from '../../../support/image/assets.js';

function image(files: Readonly<Record<string, string>>): string {
  const dir = join(assetsWith(), 'image');
  mkdirSync(dir);
  writeFileSync(join(dir, 'one'), 'content of one');
  writeFileSync(join(dir, 'two'), 'content of two');
  const manifest: ImageManifest = {
    schema: 1,
    digest: `sha256:${'0'.repeat(64)}`,
    form: 'process',
    engine: { name: 'vault', version: '1.21.1', sha256: 'x', source: 'test', file: 'one' },
    agent: { file: 'two', sha256: 'x' },
    files,
  };
  writeFileSync(join(dir, 'manifest.json'), JSON.stringify(manifest));
  return dir;
}

const SUMS = { one: sha256('content of one'), two: sha256('content of two') };

describe('an inspection', () => {
  it('finds an image intact if every file has the checksum of the manifest', async () => {
    expect(await inspectImage(image(SUMS))).toMatchObject({ condition: 'intact', manifest: { files: SUMS } });
  });

  it('finds an image damaged that lies in the directory of another one', async () => {
    const own = image(SUMS);
    const [location, another] = ['0', 'f'].map((digit) => join(dirname(own), digit.repeat(64)));
    renameSync(own, location ?? '');
    expect(await inspectImage(location ?? '')).toMatchObject({ condition: 'intact' });
    renameSync(location ?? '', another ?? '');
    for (const thorough of [true, false]) {
      expect(await inspectImage(another ?? '', { thorough })).toEqual({
        condition: 'damaged',
        reason: `it is another image, sha256:${'0'.repeat(64)}`,
      });
    }
  });

  it('refuses the image of a newer Quorate, which a listing only names', async () => {
    const own = image(SUMS);
    const location = join(dirname(own), '0'.repeat(64));
    renameSync(own, location);
    writeFileSync(join(location, 'manifest.json'), '{"schema":2}');
    await expect(inspectImage(location)).rejects.toMatchObject({ code: 'QRT-OLDER-QUORATE' });
    expect(await listImages(dirname(own))).toMatchObject([{ state: { reason: expect.stringContaining('newer') } }]);
  });

  it('names each file that is not what the manifest says, missing ones too', async () => {
    expect(await inspectImage(image({ ...SUMS, two: sha256('x'), three: sha256('y') }))).toEqual({
      condition: 'damaged',
      reason: 'two, three does not match the manifest',
    });
  });

  it('finds what has changed since the last inspection, the manifest too', async () => {
    const changed = image(SUMS);
    await inspectImage(changed);
    writeFileSync(join(changed, 'two'), 'content of 222');
    expect(await inspectImage(changed, { thorough: false })).toMatchObject({ condition: 'damaged' });
    const other = image(SUMS);
    await inspectImage(other);
    writeFileSync(
      join(other, 'manifest.json'),
      JSON.stringify({ ...readManifest(other), files: { ...SUMS, one: sha256('x') } }),
    );
    expect(await inspectImage(other, { thorough: false })).toMatchObject({ condition: 'damaged' });
  });

  it('hashes files that look unchanged only when it has to be thorough', async () => {
    const dir = image(SUMS);
    const two = join(dir, 'two');
    const time = new Date('2026-01-01T00:00:00Z');
    utimesSync(two, time, time);
    await inspectImage(dir);
    writeFileSync(two, 'content of 222'.slice(0, statSync(two).size));
    utimesSync(two, time, time);
    expect(await inspectImage(dir, { thorough: false })).toMatchObject({ condition: 'intact' });
    expect(await inspectImage(dir)).toMatchObject({ condition: 'damaged' });
  });

  it('distinguishes a directory that is no image from one that does not exist', async () => {
    const dir = join(assetsWith(), 'templates');
    expect(await inspectImage(dir)).toMatchObject({ condition: 'damaged' });
    expect(await inspectImage(join(dir, 'none'))).toEqual({ condition: 'absent' });
  });
});
