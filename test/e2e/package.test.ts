import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core';
import { publint } from 'publint';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CHECKOUT, followReadme, MAIN, Project, pack } from '../support/package/project.js';

const MOST_BYTES = 120e6;

describe('the package, installed into an empty project', () => {
  const project = new Project();
  let archive: string;
  let asInstalled: Readonly<Record<string, number>>;

  beforeAll(async () => {
    archive = await pack(project.root);
    const { exitCode, text } = await project.run('npm', ['install', '--prefer-offline', archive]);
    expect(exitCode, text).toBe(0);
    expect(text).not.toMatch(/warn/i);
    asInstalled = project.installed();
  });
  afterAll(() => project.remove());

  const stackFile = () => path.join(project.dir, 'cdktf.out/stacks/lab/cdk.tf.json');

  test('is small, and installs no packages for AWS', () => {
    const names = readdirSync(path.join(project.dir, 'node_modules')).filter((name) => !name.startsWith('.'));
    expect(names.toSorted()).toEqual(['cdktf', 'constructs', 'quorate']);
    expect(Object.values(asInstalled).reduce((sum, size) => sum + size, 0)).toBeLessThan(MOST_BYTES);
  });

  test('can be imported in every way, with its types', async () => {
    const found = await checkPackage(createPackageFromTarballData(readFileSync(archive)));
    expect(found).toMatchObject({ types: { kind: 'included' }, problems: [] });
    const { messages } = await publint({ pkgDir: path.join(project.dir, 'node_modules/quorate'), pack: false });
    expect(messages).toEqual([]);
  });

  test('runs its command', async () => {
    const { version } = JSON.parse(readFileSync(path.join(CHECKOUT, 'package.json'), 'utf8'));
    expect(await project.tool('quorate', '--version')).toEqual({ exitCode: 0, text: version });
    expect(await project.tool('quorate', 'engine', 'list', '--json')).toMatchObject({ exitCode: 0 });
    expect((await project.tool('quorate', 'doctor')).text).toMatch(/^(ok|warn) +engines /m);
  });

  test('synthesises a stack, as an ES module and as a script, with a provider that starts', async () => {
    project.write('main.mjs', MAIN);
    project.write('main.cjs', MAIN.replaceAll(/import (.*) from (.*);/g, 'const $1 = require($2);'));
    expect(await project.run('node', ['main.mjs'])).toEqual({ exitCode: 0, text: '' });
    const module = readFileSync(stackFile(), 'utf8');
    expect(await project.run('node', ['main.cjs'])).toEqual({ exitCode: 0, text: '' });
    expect(readFileSync(stackFile(), 'utf8')).toBe(module);

    const terraform = async (...args: string[]) => {
      const { exitCode, text } = await project.run('terraform', args, {}, 'cdktf.out/stacks/lab');
      expect(exitCode, text).toBe(0);
      return text;
    };
    await terraform('init');
    expect(await terraform('providers', 'schema', '-json')).toContain('quorate_cluster');
    // Locks the provider for other platforms, as a colleague's computer needs it.
    const lock = [
      'providers',
      'lock',
      '-fs-mirror=terraform.d/plugins',
      '-platform=darwin_arm64',
      '-platform=linux_arm64',
    ];
    await terraform(...lock);
  });

  test('says how to install what Platform.aws needs', async () => {
    const aws = "Platform.aws({ region: 'eu-west-1', operators: ['10.1.0.0/24'], breakGlassRole: 'break-glass' })";
    const people = "Custody.pgp({ recipients: ['a', 'b'], threshold: 2 })";
    const main = MAIN.replace('Platform.local()', `${aws}, custody: ${people}`).replace(
      '{ Engine',
      '{ Custody, Engine',
    );
    project.write('aws.mjs', main);
    const { exitCode, text } = await project.run('node', ['aws.mjs']);
    expect(exitCode).toBe(1);
    expect(text).toMatch(
      /Platform\.aws needs the package @cdktf\/provider-aws.*Run `npm install @cdktf\/provider-aws@\d/,
    );
  });

  test('says which Node it needs when an older one loads it', async () => {
    project.write(
      'old.cjs',
      "Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '18.20.8' } });",
    );
    const old = { NODE_OPTIONS: '--require ./old.cjs' };
    const words = expect.stringMatching(/^QRT-NODE: Quorate needs Node\.js 20 or newer, this is 18\.20\.8\n.*Install/s);
    const command = path.join(project.dir, 'node_modules/quorate/bin/quorate.mjs');
    expect(await project.run('node', [command, '--version'], old)).toEqual({ exitCode: 1, text: words });
    expect(await project.run('node', ['main.mjs'], old)).toEqual({ exitCode: 1, text: words });
  });

  test('has types that strict projects accept, and complete examples in the manual compile', async () => {
    const docs = readdirSync(path.join(CHECKOUT, 'docs'), { recursive: true, encoding: 'utf8' });
    const pages = ['README.md', ...docs.filter((name) => name.endsWith('.md')).map((name) => `docs/${name}`)];
    const manual = pages.map((page) => readFileSync(path.join(CHECKOUT, page), 'utf8')).join('\n');
    const examples = Array.from(manual.matchAll(/^```ts\n(.*?)^```/gms), ([, code = '']) => code);
    const whole = examples.filter((code) => code.includes("from 'quorate'"));
    expect(whole.length).toBeGreaterThan(0);
    for (const [index, code] of [MAIN, ...whole].entries()) project.write(`types/${index}.ts`, code);
    const strict = {
      strict: true,
      exactOptionalPropertyTypes: true,
      noUncheckedIndexedAccess: true,
      skipLibCheck: false,
      noEmit: true,
      target: 'ES2022',
      types: ['node'],
      typeRoots: [path.join(CHECKOUT, 'node_modules/@types')],
    };
    const kinds = { modules: { module: 'NodeNext' }, scripts: { module: 'CommonJS', moduleResolution: 'Node10' } };
    for (const [kind, options] of Object.entries(kinds)) {
      project.write(`${kind}.json`, JSON.stringify({ compilerOptions: { ...strict, ...options }, include: ['types'] }));
      const compiler = path.join(CHECKOUT, 'node_modules/typescript/bin/tsc');
      expect(await project.run('node', [compiler, '-p', `${kind}.json`])).toEqual({ exitCode: 0, text: '' });
    }
  });

  test('has written nothing below node_modules', () => {
    expect(project.installed()).toEqual(asInstalled);
  });

  test('makes a project whose lab is deployed and taken down by the commands of the README', () =>
    followReadme(project, (...args) => project.tool('quorate', ...args)));

  test.runIf(process.getuid?.() === 0)('plans from a read-only node_modules', async () => {
    const readOnly = 'mount --bind node_modules node_modules && mount -o remount,bind,ro node_modules && exec "$@"';
    const command = ['node_modules/.bin/quorate', 'diff', project.lab];
    const { exitCode, text } = await project.run('unshare', ['--mount', 'sh', '-c', readOnly, 'sh', ...command]);
    expect(exitCode, text).toBe(2);
  });
});
