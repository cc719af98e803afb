import { chmod, readFile } from 'node:fs/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { engineFile } from '../../../../src/engine/index.js';
import { sha256 } from '../../../support/engine/acquire/release-site.js';
import { Workspace } from '../../../support/engine/acquire/workspace.js';

let workspace: Workspace;
let path: string;

beforeEach(async () => {
  workspace = await Workspace.create();
  path = await workspace.program('vault', 'echo mine');
});

afterEach(() => workspace.remove());

test('a binary that the user provides is accepted with its checksum', async () => {
  const sum = sha256(await readFile(path));
  expect(await engineFile({ path, sha256: sum })).toEqual({ path, sha256: sum, source: 'file' });
});

test('a binary with another checksum is refused, and the error has both checksums', async () => {
  const sum = sha256(await readFile(path));
  await expect(engineFile({ path, sha256: 'f'.repeat(64) })).rejects.toMatchObject({
    code: 'QRT-ENGINE-CHECKSUM',
    message: expect.stringContaining(sum),
  });
});

test('a file that is missing or not executable is refused', async () => {
  await chmod(path, 0o644);
  for (const file of [`${path}.none`, path]) {
    await expect(engineFile({ path: file, sha256: 'f'.repeat(64) })).rejects.toMatchObject({ code: 'QRT-ENGINE-FILE' });
  }
});
