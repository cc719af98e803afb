import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { temporaryDir } from '../../support/lib/helpers.js';

test.each([
  ['environment', 1],
  ['platforms/aws', 0],
])('a decision by the name of AWS in %s ends the check with %i', async (dir, code) => {
  const root = await temporaryDir();
  await mkdir(join(root, dir), { recursive: true });
  await writeFile(join(root, dir, 'bake.ts'), "if (form === 'ami') bake();\n");
  expect((await execa('node', ['scripts/platform-names.mjs', root], { reject: false })).exitCode).toBe(code);
});
