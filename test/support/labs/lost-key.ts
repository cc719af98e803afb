import { randomBytes, randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type SnapshotManifest, snapshotManifest } from '../../../src/schema/index.js';
import { exitsWith, KitHolders } from './kit-holders.js';
import { Lab } from './lab.js';
import { LabAccess, MOUNT } from './lab-access.js';

/** A cluster whose shares are with people, and that is about to lose its seal key. */
export class DoomedCluster {
  readonly kits: string;
  #token = '';

  static async create(names: readonly string[]): Promise<DoomedCluster> {
    const lab = Lab.installed(`lost-${randomUUID().slice(0, 6)}`);
    return new DoomedCluster(lab, await KitHolders.create(join(lab.home, 'people'), names));
  }

  private constructor(
    readonly lab: Lab,
    readonly holders: KitHolders,
  ) {
    this.kits = join(holders.dir, 'kits');
  }

  /** Runs `quorate COMMAND ENV ARGS`, which has to succeed. */
  run(command: string, ...args: string[]): Promise<string> {
    return exitsWith(0, this.lab, [...command.split(' '), this.lab.environment, ...args]);
  }

  /** The option with which these holders give their shares. */
  keysOf(...names: string[]): string[] {
    return ['--key', ...names.map((name) => this.holders.key(name))];
  }

  async write(path: string, value: string): Promise<void> {
    const args = ['keys', 'root', this.lab.environment, ...this.keysOf('alice', 'bob')];
    this.#token ||= (await this.lab.quorate(args)).stdout;
    await this.#asRoot(async (root, access, address) => {
      await access.prepareMount(address, root);
      await root.kv2(MOUNT).put(path, { value });
    });
  }

  /** Writes this many secrets of 64 KiB. */
  fill(values: number): Promise<void> {
    return this.#asRoot(async (root) => {
      let next = 0;
      const write = async () => {
        for (let number = next++; number < values; number = next++) {
          const value = randomBytes(48 * 1024).toString('base64');
          await root.kv2(MOUNT).put(`large/${number}`, { value }, { deadlineMs: 60_000 });
        }
      };
      await Promise.all(Array.from({ length: 16 }, write));
    });
  }

  /** With the token from before the loss. */
  read(path: string): Promise<unknown> {
    return this.#asRoot(async (root) => (await root.kv2(MOUNT).get(path))?.data['value']);
  }

  async snapshots(): Promise<readonly SnapshotManifest[]> {
    const { stdout } = await this.lab.quorate(['snapshot', 'list', this.lab.environment, '--json']);
    return snapshotManifest.array().parse(JSON.parse(stdout));
  }

  /** Returns the file, which outlives the cluster. */
  async pull(id: string): Promise<string> {
    const pulled = await this.lab.quorate(['snapshot', 'pull', this.lab.environment, id, '--to', this.holders.dir]);
    expect(pulled.exitCode, pulled.text).toBe(0);
    return pulled.stdout;
  }

  /** Destroys the machines, a dedicated transit server, and the store. */
  async lose(): Promise<void> {
    await this.run('down', '--force');
    rmSync(this.lab.store, { recursive: true, force: true });
  }

  restore(code: number, file: string, names: readonly string[], ...args: string[]): Promise<string> {
    const kits = this.holders.options(this.kits, ...names);
    return exitsWith(code, this.lab, ['restore', this.lab.environment, '--yes', '--snapshot', file, ...kits, ...args]);
  }

  async #asRoot<T>(
    use: (root: Awaited<ReturnType<LabAccess['plain']>>, access: LabAccess, address: string) => Promise<T>,
  ) {
    const access = new LabAccess(this.lab);
    try {
      const address = await access.balancer();
      return await use((await access.plain(address)).withToken(this.#token), access, address);
    } finally {
      await access.close();
    }
  }
}
