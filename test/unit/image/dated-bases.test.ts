import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { baseRecipe, debianBase } from '../../../src/image/machine/base.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

test('using a dated base deletes the dated ones that were not used for 90 days, and no other', async () => {
  const cache = await temporaryDir();
  /** Uses a base that is in the cache, and then ages all of its files. */
  const use = async (system: { updated?: string }, days: number) => {
    const name = baseRecipe('amd64', [], system).slice('sha256:'.length).slice(0, 16);
    const dir = join(cache, name);
    mkdirSync(join(dir, 'root'), { recursive: true });
    writeFileSync(join(dir, 'base.json'), JSON.stringify({ sha256: name, packages: {} }));
    await debianBase(cache, undefined, 'amd64', [], system);
    const used = new Date(Date.now() - days * 86_400_000);
    for (const file of ['', ...readdirSync(dir)]) utimesSync(join(dir, file), used, used);
    return name;
  };
  const kept = [await use({}, 400), await use({ updated: '2026-01-01' }, 89)];
  await use({ updated: '2026-02-01' }, 91);
  kept.push(await use({ updated: '2026-02-01' }, 0));
  const unused = await use({ updated: '2026-03-01' }, 91);
  expect(readdirSync(cache)).toContain(unused);

  kept.push(await use({ updated: '2026-04-01' }, 0));
  expect(readdirSync(cache).sort()).toEqual(kept.sort());
});
