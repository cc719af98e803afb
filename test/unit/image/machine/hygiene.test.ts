import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { clean, findings } from '../../../../src/image/machine/hygiene.js';

/** Token of an engine, as a base could have one in a file. */
const TOKEN = `token = "hvs.${'x'.repeat(30)}"\n`;

describe('cleaning the root file system of a base', () => {
  /** Stands for the computer that bakes. */
  let host = '';
  let root = '';

  const put = (path: string, content = 'x') => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  };
  const link = (path: string, target: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    symlinkSync(target, join(root, path));
  };

  beforeEach(() => {
    host = mkdtempSync(join(tmpdir(), 'quorate-host-'));
    onTestFinished(() => rmSync(host, { recursive: true, force: true }));
    root = join(host, 'bake/root');
    put(join(root, 'etc/shadow'), 'root:*:20000:0:99999:7:::\n');
  });

  it('leaves alone what the base links to on the host, by absolute or relative links', async () => {
    const kept = [
      'tmp/report',
      'tmp/.hidden',
      'logs/app.log',
      'account/.bash_history',
      'systemd/random-seed',
      'passwd',
    ];
    for (const file of kept) put(join(host, file));
    link('var/tmp', join(host, 'tmp'));
    link('var/log', join(host, 'logs'));
    link('root', join(host, 'account'));
    link('var/lib/systemd', '../../../../systemd');
    link('etc/machine-id', join(host, 'passwd'));
    await clean(root);
    for (const file of kept) expect(readFileSync(join(host, file), 'utf8'), file).toBe('x');
  });

  it('takes away the host name, which every machine of the image would have', async () => {
    put(join(root, 'etc/hostname'), 'builder\n');
    expect(await findings(root)).toEqual(['etc/hostname']);
    await clean(root);
    expect(readFileSync(join(root, 'etc/hostname'), 'utf8')).toBe('');
  });

  it('does not change the password file of the host', async () => {
    const shadow = 'root:*:20000:0:99999:7:::\n';
    put(join(host, 'shadow'), shadow);
    rmSync(join(root, 'etc/shadow'));
    link('etc/shadow', join(host, 'shadow'));
    await clean(root).catch(() => undefined);
    expect(readFileSync(join(host, 'shadow'), 'utf8')).toBe(shadow);
  });

  it('follows links inside the base, as the machine would', async () => {
    put(join(root, 'tmp/draft'));
    put(join(root, 'data/state/machine-id'), 'an identity');
    put(join(root, 'data/home/alice/token'), TOKEN);
    link('var/tmp', '/tmp');
    link('etc/machine-id', '/data/state/machine-id');
    link('home', '/data/home');
    expect(await findings(root)).toEqual(['tmp/draft', 'etc/machine-id', 'data/home/alice/token']);
    await clean(root);
    expect(existsSync(join(root, 'tmp/draft'))).toBe(false);
    expect(await findings(root)).toEqual(['data/home/alice/token']);
  });

  it('finds tokens of OpenBao, and takes no name in a program for one', async () => {
    put(join(root, 'opt/program.js'), 's.removeEventListenerOfEachWindow(b.c)');
    put(join(root, 'opt/token'), `token = "s.${'x'.repeat(12)}7${'Y'.repeat(11)}"\n`);
    await clean(root);
    expect(await findings(root)).toEqual(['opt/token']);
  });

  it('finds nothing of the host in a base that links to it', async () => {
    put(join(host, 'people/alice/token'), TOKEN);
    put(join(host, 'tmp/report'));
    link('home', join(host, 'people'));
    link('var/tmp', join(host, 'tmp'));
    expect(await findings(root)).toEqual([]);
  });

  it('fails when links lead in a circle', async () => {
    link('var/tmp', '/var/other');
    link('var/other', '/var/tmp');
    await expect(clean(root)).rejects.toThrow('lead in a circle: var/tmp');
  });
});
