import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { acquireEngine } from '../../src/engine/index.js';
import { recordCommand } from '../runner/commands.js';
import { Mirror } from '../support/engine/acquire/mirror.js';
import { sha256 } from '../support/engine/acquire/release-site.js';
import { EVERYTHING } from '../support/everything.js';
import { Project, pack } from '../support/package/project.js';

const OLD = '2.7.1';
/** The newest release that is available to tests. The installed package is made to forget it. */
const NEW = '2.7.2';
const PLUGIN = Buffer.from('#!/bin/sh\necho plugin\n');

const programOf = async (version: string) =>
  readFileSync((await acquireEngine({ name: 'openbao', version }, { policy: 'lab' })).path);

describe('a project made from the archive, and a release that the package has never heard of', () => {
  const project = new Project();
  const { lab } = project;
  const installed = path.join(project.dir, 'node_modules/quorate');
  const lockFile = path.join(project.dir, 'quorate.lock.json');
  const read = (name: string) => readFileSync(path.join(project.dir, name), 'utf8');
  let mirror: Mirror;
  let variables: Record<string, string>;
  let shippedLock: Buffer;

  const quorate = (args: string, more: Record<string, string> = {}) =>
    project.run(path.join(project.dir, 'node_modules/.bin/quorate'), args.split(' '), { ...variables, ...more });
  async function succeeding(args: string): Promise<string> {
    const { exitCode, text } = await quorate(args);
    expect(exitCode, text).toBe(0);
    return text;
  }

  /** Types a command into a terminal, and answers "yes" if it asks. */
  async function type(command: string): Promise<string> {
    const env = { ...variables, TF_CLI_CONFIG_FILE: '/dev/null', CHECKPOINT_DISABLE: '1', NO_COLOR: '1' };
    const terminal = execa('script', ['-qec', command, '/dev/null'], { cwd: project.dir, env, reject: false });
    let seen = '';
    terminal.stdout.on('data', (chunk) => {
      const hadAsked = seen.includes('is accepted: ');
      seen += chunk;
      if (!hadAsked && seen.includes('is accepted: ')) terminal.stdin.write('yes\n');
    });
    const { exitCode, stdout } = await terminal;
    expect(exitCode, stdout).toBe(0);
    recordCommand(command.replace('npx ', 'bin/').split(' '), exitCode);
    return stdout;
  }

  beforeAll(async () => {
    mirror = await Mirror.start();
    variables = {
      QUORATE_ENGINE_MIRROR: mirror.url,
      QUORATE_ENGINE_NEWS: 'on',
      XDG_CACHE_HOME: path.join(project.root, 'cache'),
      CI: '',
    };
    const { exitCode, text } = await project.run('npm', ['install', '--prefer-offline', await pack(project.root)]);
    expect(exitCode, text).toBe(0);
    shippedLock = readFileSync(path.join(installed, 'dist/assets/engines/lock.json'));
    await mirror.trustIn(path.join(installed, 'dist/assets/engines'), [OLD, NEW]);
    await forgetNews(path.join(installed, 'dist/quorate'));
    await mirror.openbao(OLD, { amd64: await programOf(OLD), arm64: Buffer.from('for another processor') });
  });
  afterAll(async () => {
    await quorate(`down ${lab} --force`);
    mirror.stop();
    project.remove();
  });

  test('init starts on the newest safe patch release, and locks nothing', async () => {
    expect(await succeeding('init --yes')).toContain(`The stacks start on OpenBao ${OLD}`);
    expect(read('stacks/lab.ts')).toContain(`engine: Engine.openbao('${OLD}')`);
    project.edit('main.ts', "(app, 'lab')", `(app, '${lab}')`);
    expect(existsSync(lockFile)).toBe(false);
  });

  test('in CI, in a diff and under plain cdktf the missing entry is an error with one command and the line', async () => {
    const asCdktf = { ...variables, CDKTF_OUTDIR: 'cdktf.out' };
    mirror.asked.length = 0;
    for (const { exitCode, text } of [
      await quorate(`deploy ${lab} --auto-approve`, { CI: 'true' }),
      await quorate(`adopt ${lab} --in-place`, { CI: 'true' }),
      await quorate(`diff ${lab}`),
      await project.run('node', ['--import', 'tsx', 'main.ts'], asCdktf),
    ]) {
      expect(exitCode, text).toBe(1);
      expect(text).toContain(`Run \`npx quorate engine add openbao@${OLD}\``);
      expect(text).toMatch(/^ {2}in stacks\/lab\.ts:11$/m);
      expect(text).not.toMatch(/^\s+at |[{}]|node_modules/m);
    }
    expect([existsSync(lockFile), mirror.asked]).toEqual([false, []]);
  });

  test('a release that does not exist gets the nearest ones and the line', async () => {
    project.edit('stacks/lab.ts', `openbao('${OLD}')`, "openbao('2.7.19')");
    const { exitCode, text } = await quorate(`deploy ${lab} --auto-approve`);
    project.edit('stacks/lab.ts', "openbao('2.7.19')", `openbao('${OLD}')`);
    expect([exitCode, existsSync(lockFile)]).toEqual([1, false]);
    expect(text.split('\n').slice(1)).toEqual([
      'QRT-ENGINE-UNKNOWN: openbao@2.7.19 does not exist on the mirror',
      `The nearest releases are ${OLD}.`,
      '  in stacks/lab.ts:13',
    ]);
  });

  test('a takeover locks the release before it looks for servers', async () => {
    const { text } = await quorate(`adopt ${lab} --in-place --plan`);
    rmSync(lockFile);
    expect(text).toMatch(/is now in quorate\.lock\.json.*needs Platform\.hosts/s);
  });

  if (EVERYTHING) labIsUpgraded();
  else
    test('`engine add` locks a release of the mirror for all architectures', async () => {
      await mirror.openbao(NEW, { amd64: await programOf(NEW), arm64: Buffer.from('for another processor, newer') });
      await succeeding('engine news openbao');
      await succeeding(`engine add openbao@${NEW}`);
      project.edit('stacks/lab.ts', `openbao('${OLD}')`, `openbao('${NEW}')`);
      expect(JSON.parse(read('quorate.lock.json')).engines).toMatchObject([
        { version: NEW, platform: 'linux_amd64' },
        { version: NEW, platform: 'linux_arm64' },
      ]);
    });

  function labIsUpgraded(): void {
    test('the first deploy locks the release for all architectures', async () => {
      expect(await succeeding(`deploy ${lab} --auto-approve`)).toContain('is now in quorate.lock.json: commit it');
      expect(JSON.parse(read('quorate.lock.json')).engines).toMatchObject([
        { version: OLD, platform: 'linux_amd64' },
        { version: OLD, platform: 'linux_arm64' },
      ]);
      expect(await succeeding(`status ${lab}`)).not.toContain('upgrade');
    });

    test('the lab is upgraded by typing only what status prints, after a trial on a copy', async () => {
      await mirror.openbao(NEW, { amd64: await programOf(NEW), arm64: Buffer.from('for another processor, newer') });
      await succeeding('engine news openbao');
      const stack = read('stacks/lab.ts');
      const commands = [...(await succeeding(`status ${lab}`)).matchAll(/`([^`]+)`/g)].map(
        ([, command = '']) => command,
      );
      expect(commands).toHaveLength(2);

      expect(await type(commands[0] ?? '')).toContain(`openbao@${OLD} → openbao@${NEW}, changed in stacks/lab.ts:13`);
      expect(read('stacks/lab.ts')).toBe(stack.replace(`openbao('${OLD}')`, `openbao('${NEW}')`));
      expect(await succeeding(`status ${lab}`)).toContain(`healthy, openbao ${OLD}`);

      expect(await type(commands[1] ?? '')).toContain(`openbao ${NEW} is active on the copy`);
      const status = await succeeding(`status ${lab}`);
      expect(status).toMatch(new RegExp(`healthy, openbao ${NEW}.*\n.*3 voters`));
      expect(status).not.toContain('upgrade');
    });

    test('a later package that knows the release replaces no machine, and needs no network', async () => {
      const file = path.join(installed, 'dist/assets/engines/lock.json');
      const forgetful = readFileSync(file);
      writeFileSync(file, shippedLock);
      mirror.asked.length = 0;
      // It exits with 0 only for an empty plan.
      await succeeding(`diff ${lab}`).finally(() => writeFileSync(file, forgetful));
      expect(mirror.asked).toEqual([]);
    });
  }

  test('a plugin by name and version is locked, carried to an offline site, and baked into the image', async () => {
    await mirror.plugin('kms-aws', 'v0.1.1', { amd64: PLUGIN });
    project.edit('stacks/lab.ts', 'nodes: 3,', "image: { plugins: [{ name: 'awskms', version: 'v0.1.1' }] },");
    const [, add = ''] = /`npx quorate (engine add [^`]+)`/.exec((await quorate(`diff ${lab}`)).text) ?? [];
    await succeeding(add);
    const exported = await succeeding(`engine export openbao@${NEW} --no-machines --out offline.tar`);
    rmSync(path.join(project.root, 'cache/quorate/engines'), { recursive: true });
    mirror.stop();
    await succeeding(/^quorate (engine import .+)$/m.exec(exported)?.[1] ?? '');
    const [, image = ''] = /^baked: (.+)$/m.exec(await succeeding(`image build ${lab}`)) ?? [];
    const { plugins } = JSON.parse(readFileSync(path.join(image, 'manifest.json'), 'utf8'));
    expect(plugins).toMatchObject([{ name: 'awskms', sha256: sha256(PLUGIN) }]);
    expect(readFileSync(path.join(image, plugins[0].file))).toEqual(PLUGIN);
  });
});

/** Takes the release data in the command's bundle back to the day of the old release. */
async function forgetNews(dir: string): Promise<void> {
  const { stdout } = await execa('grep', ['-rl', 'security_fix:"', dir]);
  const news = `supported:[{newest:"${OLD}",security_fix:null,without_notes:null}]`;
  for (const file of stdout.split('\n')) {
    const text = readFileSync(file, 'utf8');
    const older = text.replace(/(openbao:\{as_of:"[^"]+",)supported:\[.*?\]/, `$1${news}`);
    expect(older).not.toBe(text);
    writeFileSync(file, older);
  }
}
