import { readFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHECKOUT, followReadme, Project, pack, packFromRepository } from '../../support/package/project.js';

/** Package managers beside npm: the package that has them, the command, and the settings of the project. */
const MANAGERS = [
  ['pnpm', 'pnpm@12.26.0', 'pnpm', {}],
  ['yarn classic', 'yarn@1.22.22', 'yarn', {}],
  ['yarn 4 with node_modules', '@yarnpkg/cli-dist@4.18.1', 'yarn', { '.yarnrc.yml': 'nodeLinker: node-modules\n' }],
  ['yarn 4 with Plug’n’Play', '@yarnpkg/cli-dist@4.18.1', 'yarn', { '.yarnrc.yml': 'nodeLinker: pnp\n' }],
] as const;

describe('the package in a project of', () => {
  const packed = new Project();
  // A suite that is skipped is read all the same, and cleans up nothing.
  let archive: string;
  let registry: string;
  beforeAll(async () => {
    archive = await pack(packed.root);
    registry = (await packed.run('npm', ['config', 'get', 'registry'])).text;
  });
  afterAll(() => packed.remove());

  test.each(MANAGERS)('%s: its lab is deployed and taken down', async (_, manager, command, settings) => {
    const tools = new Project();
    const project = new Project();
    try {
      const installed = await tools.run('npm', ['install', manager]);
      expect(installed.exitCode, installed.text).toBe(0);
      for (const [name, text] of Object.entries(settings)) project.write(name, text);
      const variables = {
        PATH: `${path.join(tools.dir, 'node_modules/.bin')}:${process.env['PATH']}`,
        YARN_REGISTRY: registry,
        YARN_NPM_REGISTRY_SERVER: registry,
      };
      const run = (...args: readonly string[]) => project.run(command, args, variables);
      const added = await run('add', archive);
      expect(added.exitCode, added.text).toBe(0);
      await followReadme(project, (...args) => run('quorate', ...args));
    } finally {
      tools.remove();
      project.remove();
    }
  });
});

test('an archive made from a git URL runs, and has the same files for images', async () => {
  const project = new Project();
  try {
    const archive = await packFromRepository(project.root);
    const { exitCode, text } = await project.run('npm', ['install', '--prefer-offline', archive]);
    expect(exitCode, text).toBe(0);
    expect(await project.tool('quorate', 'engine', 'list')).toMatchObject({ exitCode: 0 });
    await execa('node', ['scripts/bundle.mjs'], { cwd: CHECKOUT });
    const assets = (root: string) => readFileSync(path.join(root, 'dist/assets/assets.json'), 'utf8');
    expect(assets(path.join(project.dir, 'node_modules/quorate'))).toBe(assets(CHECKOUT));
  } finally {
    project.remove();
  }
});
