import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { environmentOf } from '../../../src/environment/project.js';

test('a configuration in HCL inside a CDKTF project has the environments that were applied in it, and no others', () => {
  const project = mkdtempSync(join(tmpdir(), 'project-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const hcl = join(project, 'hcl');
  mkdirSync(join(hcl, '.quorate/prod'), { recursive: true });
  writeFileSync(join(project, 'cdktf.json'), '{}');
  const rootOf = (name: string) => environmentOf(hcl, name).paths.root;
  expect(rootOf('prod')).toBe(join(project, '.quorate'));
  writeFileSync(join(hcl, 'main.tf'), '');
  expect([rootOf('prod'), rootOf('lab')]).toEqual([join(hcl, '.quorate'), join(project, '.quorate')]);
});
