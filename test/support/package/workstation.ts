import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { acquireEngine } from '../../../src/engine/index.js';
import { cacheDirectory } from '../../../src/lib/index.js';
import { makeServers } from '../platforms/hosts/servers.js';
import { startRig } from '../stock/rig.js';

/** A user without root, whose home is empty except for the caches. */
export class Workstation {
  readonly home = mkdtempSync(join(tmpdir(), 'workstation-'));

  /** Runs shell lines, and returns their output. @throws Error with that output when one fails */
  async type(lines: string, dir: string, variables: object = {}): Promise<string> {
    const cwd = join(this.home, dir);
    mkdirSync(cwd, { recursive: true });
    const env = {
      ...{ HOME: this.home, XDG_CONFIG_HOME: '', XDG_CACHE_HOME: dirname(cacheDirectory()), SSH_AUTH_SOCK: '' },
      ...{
        CI: '',
        NO_COLOR: '1',
        QUORATE_TEST_ALL: undefined,
        DISABLE_VERSION_CHECK: '1',
        npm_config_prefer_offline: 'true',
      },
      npm_config_userconfig: process.env['npm_config_userconfig'] ?? join(homedir(), '.npmrc'),
      npm_config_cache: process.env['npm_config_cache'] ?? join(homedir(), '.npm'),
      // No failure may lead npx to a registry's package of our name.
      npm_config_yes: 'false',
      ...variables,
    };
    const words = ['--user', '--map-user=65534', '--map-group=65534', 'bash', '-ec', lines];
    const { all } = await execa('unshare', words, { cwd, env, all: true, stdin: 'ignore' });
    process.stdout.write(`${all}\n`);
    return all;
  }

  /** Starts three stock servers for this test, and returns them as `--hosts` takes them. */
  async rentServers(): Promise<string> {
    for (const version of ['2.7.1', '2.7.2']) await acquireEngine({ name: 'openbao', version }, { policy: 'vendor' });
    const rig = await startRig({ kind: 'nspawn' });
    onTestFinished(() => rig.stop());
    const servers = await makeServers(rig, ['one', 'two', 'three']);
    rmSync(join(this.home, '.ssh'), { recursive: true, force: true });
    mkdirSync(join(this.home, '.ssh'));
    copyFileSync(servers[0]?.identityFile ?? '', join(this.home, '.ssh/id_ed25519'));
    return servers.map(({ user, address }) => `${user}@${address}`).join(',');
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true });
  }
}
