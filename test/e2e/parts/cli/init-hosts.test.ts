import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { homedir, networkInterfaces } from 'node:os';
import path from 'node:path';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { readPersonalKey } from '../../../../src/custody/index.js';
import { holdersIn, keyFilesIn } from '../../../../src/custody/pgp/index.js';
import { HAS_SSHD, Sshd } from '../../../support/channel/sshd.js';
import { converse, type Dialogue } from '../../../support/cli/converse.js';
import { person } from '../../../support/labs/people.js';
import { CHECKOUT } from '../../../support/package/project.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const QUORATE = path.join(CHECKOUT, 'bin/quorate.mjs');

/** An empty directory, and an operator whose SSH configuration has the alias `localhost` for a server with an unknown key. */
async function workstation() {
  const { target } = await Sshd.start();
  const [home, project] = [await temporaryDir(), await temporaryDir()];
  mkdirSync(path.join(home, '.ssh'));
  writeFileSync(path.join(home, '.ssh/id_ed25519'), target.privateKey, { mode: 0o600 });
  writeFileSync(path.join(home, '.ssh/config'), `Host localhost\n  HostName 127.0.0.1\n  Port ${target.port}\n`);
  const env = {
    HOME: home,
    XDG_CONFIG_HOME: '',
    XDG_CACHE_HOME: process.env['XDG_CACHE_HOME'] ?? path.join(homedir(), '.cache'),
    npm_config_userconfig: process.env['npm_config_userconfig'] ?? path.join(homedir(), '.npmrc'),
    npm_config_cache: process.env['npm_config_cache'] ?? path.join(homedir(), '.npm'),
    npm_config_prefer_offline: 'true',
  };
  const node = (...args: string[]) => execa(process.execPath, args, { cwd: project, env, reject: false, all: true });
  const line = `${process.execPath} ${QUORATE} init --hosts localhost --no-install`;
  return {
    target,
    home,
    project,
    node,
    converse: (dialogue: Dialogue, more = '') => converse(`${line} ${more}`, project, env, dialogue),
    init: (...args: string[]) => node(QUORATE, 'init', ...args),
    stack: () => readFileSync(path.join(project, 'stacks/prod.ts'), 'utf8'),
    holders: () => holdersIn(keyFilesIn(path.join(project, 'stacks/holders'))),
  };
}

// The login is that of the user who runs the tests, and has to be root's.
describe.runIf(HAS_SSHD && process.getuid?.() === 0)('init --hosts', () => {
  test('with --yes makes a project of an empty directory, and keeps the private key out of it', async () => {
    const { target, home, project, node, init, stack, holders } = await workstation();
    const { exitCode, all } = await init('--hosts', `root@127.0.0.1:${target.port}`, '--yes');
    expect(exitCode, all).toBe(0);

    const hostKey = target.hostKey.split(' ').slice(0, 2).join(' ');
    expect(stack()).toMatch(/address: '127\.0\.0\.1',.*user: 'root',.*nodes: 1,/s);
    expect(stack()).toContain(`port: ${target.port},\n    hostKey: '${hostKey}',`);
    const own = Object.values(networkInterfaces()).flatMap((cards) => cards?.filter(({ internal }) => !internal));
    expect(own.map((card) => card?.address)).toContain(/privateAddress: '(.*)'/.exec(stack())?.[1]);
    const { stdout: listed } = await execa('ssh-keygen', ['-lf', '-'], { input: hostKey });
    expect(all).toContain(`pinned the host key ${listed.split(' ')[1]} `);

    const [holder, ...others] = holders();
    const key = path.join(home, `.config/quorate/keys/${holder?.fingerprint}.asc`);
    expect(others).toEqual([]);
    expect(all).toContain(key);
    expect(statSync(key).mode & 0o777).toBe(0o600);
    expect(await readPersonalKey(key)).toMatchObject({ fingerprint: holder?.fingerprint });

    const loaded = await node('--import', 'tsx', '-p', "require('./stacks/prod.ts').holders.length");
    expect(loaded.all).toBe('1');
    expect(existsSync(path.join(project, 'node_modules/.bin/quorate'))).toBe(true);
  });

  test('on a terminal asks for the host key and the holders, and again after a wrong answer', async () => {
    const { home, converse, stack, holders } = await workstation();
    mkdirSync(path.join(home, 'our keys'));
    for (const name of ['our keys/alice', 'our keys/bob', 'carol'])
      writeFileSync(path.join(home, name), (await person(path.basename(name))).armored);
    const { code, shown } = await converse([
      ['continue connecting', 'yes'],
      ['[only me]', '~/.ssh/config'],
      ['[only me]', '~/our keys'],
      ['[done]', '~/carol'],
      ['[done]', ''],
      ['needed? [2]', '1'],
      ['needed? [2]', '3'],
      ['host) [none]', 'localhost'],
      ['host) [none]', ''],
      ['BUCKET) [none]', 's3://acme'],
      ['BUCKET) [none]', ''],
      ['[openbao]', 'consul'],
      ['[openbao]', 'Vault'],
      ['[Y/n]', ''],
    ]);
    expect(code, shown).toBe(0);
    expect(shown).toMatch(/holds no PGP key.*which is in use.*Without --ops.*bucket is invalid.*Without --backup/s);
    expect(holders().map(({ name }) => name)).toEqual(['alice', 'bob', 'carol']);
    expect(stack()).toMatch(/engine: Engine\.vault\(.*threshold: 3 }/s);
    expect(stack()).not.toMatch(/^ *(user|port|names):/m);
    expect(existsSync(path.join(home, '.config'))).toBe(false);
  });

  test('takes holders from an option, and keeps a typed URL off the screen and out of the stack', async () => {
    const { home, project, converse, stack, holders } = await workstation();
    const { target } = await Sshd.start();
    const url = 'https://hooks.example/secret-path';
    writeFileSync(path.join(home, 'alice'), (await person('alice')).armored);
    writeFileSync(path.join(home, '.ssh/id_ecdsa'), target.privateKey, { mode: 0o600 });
    const dialogue = [
      ['continue connecting', 'yes'],
      ['host) [none]', `127.0.0.1:${target.port}`],
      ['continue connecting', 'yes'],
      ['BUCKET) [none]', ''],
      ['problems (not shown)', 'no URL'],
      ['problems (not shown)', url],
      ['monitor (not shown)', ''],
      ['[y/N]', 'y'],
      ['[openbao]', ''],
      ['[Y/n]', ''],
    ] as const;
    const { code, shown } = await converse(dialogue, '--holders ~/alice');
    expect(code, shown).toBe(0);
    expect(holders()).toMatchObject([{ name: 'alice' }]);
    expect(stack()).toMatch(/operationsHost: .*webhookId: 'webhook',\s+unseal: true/s);
    expect(shown).not.toContain(url);
    expect((await execa('grep', ['-rlF', url, '.'], { cwd: project })).stdout).toMatch(
      /^.\/.quorate\/prod\/working\/\S+$/,
    );
  });

  test('writes nothing, and generates no key, when the operator declines', async () => {
    const { home, project, converse } = await workstation();
    const { code } = await converse([
      ['continue connecting', 'yes'],
      ['[only me]', ''],
      ['host) [none]', ''],
      ['BUCKET) [none]', ''],
      ['[openbao]', ''],
      ['[Y/n]', 'n'],
    ]);
    expect([code, readdirSync(project), readdirSync(home)]).toEqual([1, [], ['.ssh']]);
  });

  test('without a terminal names --yes for the holders and for an unknown host key', async () => {
    const { project, init } = await workstation();
    expect((await init('--hosts', 'localhost')).all).toMatch(/^QRT-CONFIRM: .*--yes/s);
    mkdirSync(path.join(project, 'stacks/holders'), { recursive: true });
    writeFileSync(path.join(project, 'stacks/holders/alice.asc'), (await person('alice')).armored);
    const { exitCode, all } = await init('--hosts', 'localhost');
    expect(all).toMatch(/QRT-HOST-UNKNOWN: .*--yes/s);
    expect([exitCode, readdirSync(project)]).toEqual([1, ['stacks']]);
  });

  test('refuses two names of one server before it writes anything', async () => {
    const { target, home, project, init } = await workstation();
    writeFileSync(path.join(home, '.ssh/config'), `HostName 127.0.0.1\nPort ${target.port}\n`);
    const { exitCode, all } = await init('--hosts', 'one,two,three', '--yes');
    expect(all).toContain('QRT-HOST-LIST: one and two are the same server');
    expect([exitCode, readdirSync(project), readdirSync(home)]).toEqual([1, [], ['.ssh']]);
  });
});
