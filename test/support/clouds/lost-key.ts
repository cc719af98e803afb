import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { acquireEngine } from '../../../src/engine/index.js';
import { KitHolders } from '../labs/kit-holders.js';
import { HAS_RIG } from '../stock/rig.js';
import { until } from '../until.js';
import { HAS_CLOUD_PROVIDERS } from './providers.js';
import type { CLOUDS } from './stacks.js';
import { type StartedCloud, startCloud } from './start.js';

const timeout = 1_200_000;
const VAULT = { name: 'vault', version: '1.21.4' } as const;
const STATE = 'terraform.tfstate';

/** Two kits bring a cluster back in this cloud, from its own storage, after the loss of key, store and machines. */
export function lostKeyOn(definition: (typeof CLOUDS)[number]): void {
  const { name, seal } = definition;
  describe.runIf(HAS_RIG && HAS_CLOUD_PROVIDERS)(`a cluster on ${name} with three share holders`, { timeout }, () => {
    let started: StartedCloud;
    let holders: KitHolders;
    let kits: string;
    let clusterId: string | null;
    let token: string;
    let binary: string;

    async function quorate(command: string, args: readonly string[] = [], { code = 0, variables = {} } = {}) {
      const { lab, cloud } = started;
      const ended = await lab.quorate([...command.split(' '), lab.environment, ...args], { variables });
      expect(cloud.complaints, ended.text).toEqual([]);
      expect(ended.exitCode, ended.text).toBe(code);
      return ended;
    }
    async function vault(line: string): Promise<string> {
      const args = ['--', binary, ...line.split(' ')];
      return (await quorate('exec', args, { variables: { VAULT_TOKEN: token } })).stdout;
    }
    const restore = async (code: number, ...more: string[]) =>
      (await quorate('restore', ['--yes', ...holders.options(kits, 'alice', 'carol'), ...more], { code })).text;

    beforeAll(async () => {
      started = await startCloud(definition);
      const { lab, cloud } = started;
      holders = await KitHolders.create(join(lab.home, 'people'), ['alice', 'bob', 'carol']);
      kits = join(holders.dir, 'kits');
      const main = join(lab.dir, 'stacks/main.ts');
      const recipients = readdirSync(join(holders.dir, 'public')).map((file) =>
        readFileSync(join(holders.dir, 'public', file), 'utf8'),
      );
      const custody = `Custody.pgp(${JSON.stringify({ recipients, threshold: 2 })})`;
      const { path, sha256 } = await acquireEngine(VAULT, { policy: 'lab' });
      binary = path;
      const text = readFileSync(main, 'utf8')
        .replace('Engine.parse(ENGINE)', `Engine.file(${JSON.stringify({ ...VAULT, path, sha256 })})`)
        .replace('Custody.lab()', custody);
      writeFileSync(main, text.replace('nodes: 5', 'nodes: 3'));
      [cloud.world.role] = JSON.parse((await quorate('permissions')).stdout).deployer;
      await quorate('deploy', ['--auto-approve']);
      clusterId = (await lab.status()).cluster_id;
      token = (await quorate('keys root', ['--key', holders.key('alice'), holders.key('bob')])).stdout;
      await vault('secrets enable kv');
      await vault('kv put kv/kept value=first');
      await quorate('keys export', ['--to', kits]);
      const { id } = JSON.parse((await quorate('snapshot take', ['--json'])).stdout);
      const isCopied = async () => (await quorate('snapshot copies', ['--json'])).stdout.includes(id) || { not: 'yet' };
      await until('the snapshot has a copy', isCopied, 120_000);
    }, timeout);
    afterAll(async () => {
      // The cluster ends with its cloud.
      if (started) rmSync(started.lab.store, { recursive: true, force: true });
      await started?.stop();
    }, timeout);

    test('verifies the kits without its key, and is not restored while its machines run', async () => {
      const { lab, cloud } = started;
      cloud.loseSealKey();
      for (const file of readdirSync(lab.store).filter((one) => one !== STATE))
        rmSync(join(lab.store, file), { recursive: true });
      expect(await restore(0, '--plan')).toContain('verified: the kits open');
      expect(await restore(1)).toContain('QRT-STILL-EXISTS');
    });

    test('comes back under a new key, with the role of a deployer', async () => {
      const { lab, cloud } = started;
      await cloud.loseMachines();
      await restore(0);
      expect(await lab.status()).toMatchObject({
        healthy: true,
        cluster_id: clusterId,
        voters: 3,
        seal: { type: seal },
      });
      expect(await vault('kv get -field=value kv/kept')).toBe('first');
      expect(JSON.parse((await quorate('deploy', ['--auto-approve', '--json'])).stdout).result).toBe('nothing');
    });
  });
}
