import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { execa } from 'execa';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { HostShell } from '../../../../src/drivers/index.js';
import { textFile, updateDirectory } from '../../../../src/platforms/hosts/set-up/directory.js';
import type { ServiceFile } from '../../../../src/platforms/index.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** Runs the scripts on this host. Returns the bytes that were sent. @param share of the input that arrives */
async function update(path: string, files: readonly ServiceFile[], share = 1) {
  const run = async (_: string, script: string, stream = Readable.from([])) => {
    const input = await buffer(stream);
    return (await execa('sh', ['-euc', script], { input: input.subarray(0, input.length * share) })).stdout;
  };
  let sent: number | undefined;
  await updateDirectory({ run } as HostShell, { path, user: 'root', files, exclusive: ['own'] }, (bytes) => {
    sent = bytes;
  });
  return sent;
}

describe.runIf(process.platform === 'linux' && process.getuid?.() === 0)('a directory on a server', () => {
  test('has exactly the files of its last update, and a repeated update sends nothing', async () => {
    const dir = await temporaryDir();
    writeFileSync(join(dir, 'other'), '');
    const contents = fc.dictionary(
      fc.constantFrom('a', 'b c', "it's", '$HOME', '-ü'),
      fc.string({ unit: 'grapheme' }),
      { minKeys: 1 },
    );
    const property = fc.asyncProperty(contents, async (texts) => {
      const files = Object.entries(texts).map(([name, text]) => textFile(`own/${name}`, text));
      await update(dir, files);
      const found = readdirSync(join(dir, 'own')).map((name) => [name, readFileSync(join(dir, 'own', name), 'utf8')]);
      expect(Object.fromEntries(found)).toEqual(texts);
      expect(statSync(join(dir, files[0]?.name ?? '')).mode & 0o777).toBe(0o600);
      expect(await update(dir, files)).toBeUndefined();
    });
    await fc.assert(property, { numRuns: 15, seed: 93 });
    expect(existsSync(join(dir, 'other'))).toBe(true);
  });

  test.each([
    ['has another checksum', { sha256: '0'.repeat(64) }, 1],
    ['is cut off', {}, 0.5],
    ['never begins', {}, 0],
  ])('keeps a file whose replacement %s', async (_, change, share) => {
    const dir = await temporaryDir();
    mkdirSync(join(dir, 'own'));
    writeFileSync(join(dir, 'own/file'), 'before');
    await expect(update(dir, [{ ...textFile('own/file', 'after'), ...change }], share)).rejects.toThrow();
    expect(readFileSync(join(dir, 'own/file'), 'utf8')).toBe('before');
  });
});
