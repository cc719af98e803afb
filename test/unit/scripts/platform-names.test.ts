import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../support/lib/helpers.js';

test.each([
  ['environment', 1],
  ['platforms/aws', 0],
])('a decision by the name of AWS in %s ends the check with %i', async (folder, code) => {
  const root = await temporaryFolder();
  await mkdir(join(root, folder), { recursive: true });
  await writeFile(join(root, folder, 'bake.ts'), "if (form === 'ami') bake();\n");
  expect((await execa('node', ['scripts/platform-names.mjs', root], { reject: false })).exitCode).toBe(code);
});
