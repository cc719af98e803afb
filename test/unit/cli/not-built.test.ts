import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';

const BIN = fileURLToPath(new URL('../../../bin', import.meta.url));

test.each([
  ['the files of the package', []],
  ['the whole repository, as by Yarn 1', ['stacks']],
])('%s, installed without being built, says so and how to install it', async (_, dirs) => {
  const root = mkdtempSync(path.join(tmpdir(), 'not-built-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const dir = path.join(root, 'node_modules/quorate');
  cpSync(BIN, path.join(dir, 'bin'), { recursive: true });
  for (const name of dirs) mkdirSync(path.join(dir, name));
  const { exitCode, stderr } = await execa('node', [path.join(dir, 'bin/quorate.mjs'), 'status'], { reject: false });
  expect(exitCode).toBe(1);
  expect(stderr).toMatch(/^QRT-NOT-BUILT: .*\n.*--ignore-scripts=false/);
});
