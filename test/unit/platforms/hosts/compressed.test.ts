import { randomBytes } from 'node:crypto';
import { readdirSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { hexSha256, sha256Of } from '../../../../src/lib/index.js';
import { imageFileOf } from '../../../../src/platforms/hosts/compressed.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

async function program(cache?: string) {
  const [dir, content] = [cache ?? (await temporaryDir()), randomBytes(5e6)];
  const from = join(dir, 'bao');
  writeFileSync(from, content);
  return { dir, from, ...imageFileOf({ file: 'engine/bao', from, sha256: hexSha256(content), mode: 0o755 }, dir) };
}

test('a program is compressed once, and again only if that copy is damaged', async () => {
  const { compressed, sha256 } = await program();
  const archive = await compressed();
  const { ino } = statSync(archive.path);
  expect(
    hexSha256((await execa('gzip', ['-dc', archive.path], { encoding: 'buffer', stripFinalNewline: false })).stdout),
  ).toBe(sha256);
  expect(statSync((await compressed()).path).ino).toBe(ino);

  truncateSync(archive.path, 1_000);
  expect(await sha256Of((await compressed()).path)).toBe(archive.sha256);
});

test('a program that was changed does not get into the cache', async () => {
  const { compressed, from, dir } = await program();
  truncateSync(from, 1_000);
  await expect(compressed()).rejects.toMatchObject({ code: 'QRT-IMAGE-DAMAGED' });
  expect(readdirSync(join(dir, 'compressed'))).toEqual([]);
});

test('compressing a program deletes the copies that were not used for 90 days', async () => {
  const dir = await temporaryDir();
  const filesOf = ({ sha256 }: { sha256: string }) => [`${sha256}.gz`, `${sha256}.gz.sha256`];
  const add = async (days: number) => {
    const added = await program(dir);
    await added.compressed();
    const used = new Date(Date.now() - days * 86_400_000);
    for (const name of filesOf(added)) utimesSync(join(dir, 'compressed', name), used, used);
    return added;
  };
  const [recent, usedAgain] = [await add(89), await add(91)];
  await usedAgain.compressed();
  await add(91);
  expect(readdirSync(join(dir, 'compressed'))).toHaveLength(6);

  const newest = await add(0);
  expect(readdirSync(join(dir, 'compressed')).sort()).toEqual([recent, usedAgain, newest].flatMap(filesOf).sort());
});
