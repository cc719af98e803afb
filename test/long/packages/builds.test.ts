import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { readImageInputs } from '../../../src/image/inputs.js';
import { imageDigestOf } from '../../../src/schema/index.js';
import { Lab } from '../../support/labs/lab.js';
import { CHECKOUT, Project } from '../../support/package/project.js';

test("edits to status, review, planner, CLI and schemas keep the image's digest, and one to the protocol changes it", async () => {
  const lab = Lab.create({ label: 'bundle' });
  onTestFinished(() => lab.remove());
  const engine = { name: 'vault', version: '1.21.4', sha256: '0'.repeat(64) } as const;
  const digest = () => imageDigestOf(readImageInputs(path.join(lab.dir, 'dist/assets'), 'stock', engine));
  const edit = async (...dirs: string[]) => {
    for (const dir of dirs.map((name) => path.join(lab.dir, 'src', name))) {
      const sources = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
      for (const name of sources) appendFileSync(path.join(dir, name), 'globalThis.wasEdited = true;\n');
    }
    expect((await lab.run(process.execPath, ['scripts/synth.mjs'])).exitCode).toBe(0);
  };
  const before = digest();
  await edit('cluster', 'operations/status', 'review', 'cli', 'schema');
  expect(readFileSync(path.join(lab.dir, 'dist/provider.cjs'), 'utf8').includes('wasEdited')).toBe(true);
  expect(digest()).toBe(before);
  await edit('protocol');
  expect(digest()).not.toBe(before);
});

test('the files for images are the same wherever the package is built', async () => {
  const project = new Project();
  try {
    // Where a package manager builds a dependency that it got from a repository.
    const elsewhere = path.join(project.dir, 'node_modules/quorate');
    mkdirSync(elsewhere, { recursive: true });
    for (const name of ['bin', 'engines', 'package-lock.json', 'package.json', 'scripts', 'src', 'stacks', 'templates'])
      cpSync(path.join(CHECKOUT, name), path.join(elsewhere, name), { recursive: true });
    symlinkSync(path.join(CHECKOUT, 'node_modules'), path.join(elsewhere, 'node_modules'));
    for (const dir of [CHECKOUT, elsewhere]) await execa('node', ['scripts/bundle.mjs'], { cwd: dir });
    const assets = (dir: string) => JSON.parse(readFileSync(path.join(dir, 'dist/assets/assets.json'), 'utf8'));
    expect(assets(elsewhere)).toEqual(assets(CHECKOUT));
  } finally {
    project.remove();
  }
});
