import { execFile } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { LockFile } from '../../../../src/engine/acquire/lock/lock-file.js';
import { type AcquireEvent, type AcquireOptions, enginePlatform } from '../../../../src/engine/index.js';

/** An address at which nothing listens: port 9 of a loopback address. */
export const NOBODY = 'http://127.64.203.9:9/vault';

/** An `engines` directory, a cache and a PATH for one test. */
export class Workspace {
  readonly enginesDir: string;
  readonly cacheDir: string;
  readonly binDir: string;
  readonly events: AcquireEvent[] = [];

  private constructor(readonly root: string) {
    this.enginesDir = join(root, 'engines');
    this.cacheDir = join(root, 'cache');
    this.binDir = join(root, 'bin');
  }

  static async create(): Promise<Workspace> {
    const workspace = new Workspace(await mkdtemp(join(tmpdir(), 'quorate-acquire-')));
    for (const dir of [workspace.enginesDir, workspace.binDir]) await mkdir(dir);
    return workspace;
  }

  get options(): AcquireOptions {
    return {
      policy: 'lab',
      enginesDir: this.enginesDir,
      cacheDir: this.cacheDir,
      env: { ...process.env, PATH: this.binDir, QUORATE_ENGINE_MIRROR: undefined },
      onProgress: (event) => this.events.push(event),
    };
  }

  async lock(
    artefacts: LockFile['engines'][number]['artefacts'],
    vendors: LockFile['vendors'] = { vault: { releases: NOBODY, fingerprint: 'A'.repeat(40), keys: NO_KEYS } },
  ): Promise<void> {
    const entry = { name: 'vault' as const, version: '1.2.3', platform: enginePlatform(), artefacts };
    const engines = artefacts.length > 0 ? [entry] : [];
    const lock: LockFile = { schema: 1, vendors, engines };
    await writeFile(join(this.enginesDir, 'lock.json'), JSON.stringify(lock));
  }

  /** Adds a shell script to this workspace's PATH. */
  async program(name: string, script: string): Promise<string> {
    const path = join(this.binDir, name);
    await writeFile(path, `#!/bin/sh\n${script}\n`);
    await chmod(path, 0o755);
    return path;
  }

  /** Adds the real go to the PATH. Every build then adds a line to the file `builds`. */
  async countedGo(): Promise<void> {
    const { stdout } = await promisify(execFile)('/bin/sh', ['-c', 'command -v go']);
    await this.program('go', `echo build >> ${this.root}/builds\nexec ${stdout.trim()} "$@"`);
  }

  /** Names in the cache, including hidden drafts and turns. */
  async cached(): Promise<string[]> {
    return (await readdir(this.cacheDir).catch(() => [])).sort();
  }

  remove(): Promise<void> {
    return rm(this.root, { recursive: true, force: true });
  }
}

const NO_KEYS = [{ file: 'keys/none.asc', expires: '2000-01-01', origin: 'nowhere' }];
