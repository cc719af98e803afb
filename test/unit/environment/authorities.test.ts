import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { publishAuthorities } from '../../../src/environment/index.js';
import { deployedProject } from '../../support/cli/project.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

test('the authorities can be written in a fresh checkout, whose environment has no directory yet', async () => {
  const { signer, paths, working, store } = (await deployedProject()).environment;
  const home = join(await temporaryDir(), '.quorate', 'test');
  const file = await publishAuthorities({ signer, working, store, paths: { ...paths, home } });
  expect(await readFile(file, 'utf8')).toContain('BEGIN CERTIFICATE');
});
