import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { acquireEngine } from '../../../../src/engine/index.js';
import { nodeProgram } from '../../../../src/image/index.js';
import { cacheDirectory } from '../../../../src/lib/index.js';
import { Mirror } from '../../engine/acquire/mirror.js';
import { Project, pack } from '../../package/project.js';
import type { Server } from './servers.js';

/** The release that `init` starts on when it asks no vendor. */
const VERSION = '2.7.2';

/** Somebody without root who has the package, an SSH key, and a vendor's site that is a mirror on loopback. */
export class Newcomer {
  private constructor(
    private readonly installed: Project,
    private readonly mirror: Mirror,
  ) {}

  static async arrive(): Promise<Newcomer> {
    const [installed, mirror] = [new Project(), await Mirror.start()];
    const { exitCode, text } = await installed.run('npm', ['install', '--prefer-offline', await pack(installed.root)]);
    if (exitCode !== 0) throw new Error(text);
    await mirror.trustIn(join(installed.dir, 'node_modules/quorate/dist/assets/engines'), [VERSION]);
    const { path } = await acquireEngine({ name: 'openbao', version: VERSION }, { policy: 'lab' });
    await mirror.openbao(VERSION, { amd64: readFileSync(path), arm64: Buffer.from('for another processor') });
    await nodeProgram(join(cacheDirectory(), 'node'));
    // The mirror's engine must not get into the cache of other tests.
    const cache = join(installed.root, 'cache', 'quorate');
    mkdirSync(cache, { recursive: true });
    for (const name of readdirSync(cacheDirectory()).filter((one) => !one.startsWith('engine') && one !== 'v8'))
      symlinkSync(join(cacheDirectory(), name), join(cache, name));
    return new Newcomer(installed, mirror);
  }

  /** An empty directory, and a home with nothing but the key for these servers. Returns what types a command there. */
  workstation(name: string, { identityFile }: Server) {
    const { root, dir } = this.installed;
    const [home, cwd] = [join(root, name, 'home'), join(root, name, 'project')];
    for (const path of [join(home, '.ssh'), cwd]) mkdirSync(path, { recursive: true });
    copyFileSync(identityFile, join(home, '.ssh', 'id_ed25519'));
    const env = {
      ...{
        HOME: home,
        XDG_CONFIG_HOME: '',
        XDG_CACHE_HOME: join(root, 'cache'),
        CI: '',
        NO_COLOR: '1',
        SSH_AUTH_SOCK: '',
      },
      ...{ QUORATE_ENGINE_MIRROR: this.mirror.url, QUORATE_ENGINE_NEWS: 'off', CHECKPOINT_DISABLE: '1' },
      npm_config_userconfig: process.env['npm_config_userconfig'] ?? join(homedir(), '.npmrc'),
      npm_config_cache: process.env['npm_config_cache'] ?? join(homedir(), '.npm'),
      npm_config_prefer_offline: 'true',
    };
    /** @throws Error with its output unless it succeeds */
    const type = async (line: string): Promise<string> => {
      // Before `init` has installed the package, `npx` would look for it in the registry.
      const first = existsSync(join(cwd, 'node_modules')) ? line : line.replace('npx quorate', '"$0"');
      const words = ['--user', '--map-user=65534', '--map-group=65534', 'sh', '-ec', first];
      return (await execa('unshare', [...words, join(dir, 'node_modules/.bin/quorate')], { cwd, env, all: true })).all;
    };
    return type;
  }

  leave(): void {
    this.mirror.stop();
    this.installed.remove();
  }
}

/** The two commands of the README, for these servers and without questions. */
export function twoCommands(servers: readonly Server[]): readonly [init: string, deploy: string] {
  const hosts = servers.map(({ user, address }) => `${user}@${address}`).join(',');
  return [`npx quorate init --hosts ${hosts} --yes`, 'npx quorate deploy prod --auto-approve'];
}
