import { randomBytes, randomInt } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Authority } from '../../support/engine/authority.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { byHand, type InitReply } from '../../support/labs/by-hand.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { SOAK } from '../../support/soak.js';
import { until } from '../../support/until.js';

/** The last release of OpenBao that serves from `file` storage. The Vault that tests run is built without it. */
const ENGINE = { name: 'openbao', version: '2.6.2' } as const;
const NETWORK = `127.98.${randomInt(256)}`;
const HOST = `${NETWORK}.1`;

/** Together 1 GB or 300 MB. A command that held either in memory would exceed its limit. */
const LARGE = { entries: SOAK ? 2_000 : 600, bytes: 500_000 };

const FILE_STORAGE = `
storage "file" {
  path = "vault"
}
`;

describe('a server with file storage and a transit seal, brought by what the guide says', () => {
  let lab: Lab;
  let access: LabAccess;
  let authority: Authority;
  let sealServer: RunningEngine;
  let old: RunningEngine;
  let keys: InitReply;

  beforeAll(async () => {
    const variables = { QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_LAB_STANDBY_OF: 'outside' };
    lab = Lab.create({ label: 'first', variables });
    access = new LabAccess(lab);
    authority = await Authority.create('by hand');
    sealServer = await RunningEngine.start(authority, `${NETWORK}.2`, 'seal', { engine: ENGINE });
    const seal = await byHand(sealServer, ENGINE);
    await seal.root.mounts.enable('transit', { type: 'transit' });
    await seal.root.transit('transit').createKey('autounseal');
    old = await RunningEngine.start(authority, HOST, 'vault-1', {
      engine: ENGINE,
      storage: FILE_STORAGE,
      hcl: `
seal "transit" {
  address     = "${sealServer.address}"
  token       = "${seal.keys.rootToken}"
  key_name    = "autounseal"
  mount_path  = "transit/"
  tls_ca_cert = "ca.pem"
}
`,
    });
    keys = (await byHand(old, ENGINE, 'recovery')).keys;
    await lab.deploy();
  });
  afterAll(async () => {
    await old?.stop();
    await sealServer?.stop();
    await access.close();
    await lab.remove();
  });

  /** The code below a heading of the guide, with the directory and the address of this server. */
  const guide = (heading: string): readonly string[] => {
    const text = readFileSync(path.join(import.meta.dirname, '../../../docs/guides/adopt.md'), 'utf8');
    const [, section = ''] = text.split(`# ${heading}\n`);
    const [own = ''] = section.split(/^#+ /m);
    return [...own.matchAll(/^ *```\w+\n([\s\S]*?)^ *```/gm)].map(([, code = '']) =>
      code.replaceAll('/var/lib/vault', path.join(old.home, 'vault')).replaceAll('vault.example.com', HOST),
    );
  };
  /** Runs commands of the guide in the directory of the server, as its administrator. */
  const run = async (commands = '', ...more: string[]) => {
    const script = `vault() { "${old.binary}" "$@"; }\n${[commands.trimEnd(), ...more].join(' ')}`;
    const env = { VAULT_ADDR: old.address, VAULT_CACERT: 'ca.pem', VAULT_TOKEN: keys.rootToken, HOME: old.home };
    await execa('sh', ['-ec', script], { cwd: old.home, env });
  };
  const configure = (change: (text: string) => string) => {
    const file = path.join(old.home, 'engine.hcl');
    writeFileSync(file, change(readFileSync(file, 'utf8')));
  };
  /** Also tells how much memory the command held at most, in MB. */
  const adopt = async () => {
    const file = path.join(old.home, 'vault.snap');
    const args = [path.join(lab.dir, 'bin/quorate.mjs'), 'adopt', lab.environment, '--snapshot', file];
    const { pid, ended } = lab.start(process.execPath, args, { input: keys.shares.slice(1, 4).join('\n') });
    let memory = 0;
    const poll = setInterval(() => {
      memory = Math.max(memory, peakMemory(pid));
    }, 100);
    const outcome = await ended;
    clearInterval(poll);
    return { ...outcome, memory };
  };
  const leads = () => until('it leads', async () => (await old.client.health()).code === 200 || { not: 'yet' }, 60_000);

  test('has its data in raft storage after `operator migrate`', async () => {
    const [migration = '', commands, storage = ''] = guide('Storage that is not raft');
    await old.kill();
    writeFileSync(path.join(old.home, 'migrate.hcl'), migration);
    await run(commands);
    configure((text) => text.replaceAll(/^(cluster_addr|disable_mlock) .*\n/gm, '').replace(FILE_STORAGE, storage));
    await old.start();
    await leads();
    expect((await old.client.sealStatus()).storage_type).toBe('raft');
    const kept = await old.client.withToken(keys.rootToken).kv2('secret').get('app/db');
    expect(kept?.data).toEqual({ password: 'kept' });
  });

  test('is refused while its key is out of reach, with what to do about it', async () => {
    await run('vault operator raft snapshot save vault.snap');
    const { exitCode, text } = await adopt();
    expect(exitCode, text).toBe(1);
    expect(text).toMatch(/QRT-ADOPT: vault\.snap comes from a cluster that is sealed by transit/);
    expect(text).toContain('`vault operator unseal -migrate`, with `disabled = "true"` in its seal stanza');
  });

  test('comes with all of its data, in bounded memory, once it was moved to Shamir', async () => {
    const [commands] = guide('An auto-seal whose key the stack cannot name');
    await old.kill();
    configure((text) => text.replace('seal "transit" {', 'seal "transit" {\n  disabled = "true"'));
    await old.start();
    for (const key of keys.shares.slice(0, 3)) await run(commands, key);
    await leads();
    const kv = old.client.withToken(keys.rootToken).kv2('secret');
    for (let entry = 0; entry < LARGE.entries; entry += 1) {
      // Random, so that it cannot be compressed.
      await kv.put(`large/${entry}`, { value: randomBytes(LARGE.bytes / 2).toString('hex') });
    }
    await run('vault operator raft snapshot save vault.snap');
    const began = performance.now();
    const { exitCode, text, memory } = await adopt();
    expect(exitCode, text).toBe(0);
    const took = Math.round((performance.now() - began) / 1000);
    console.info(`${statSync(path.join(old.home, 'vault.snap')).size} bytes: ${took} s, ${memory} MB of memory`);
    expect(memory).toBeGreaterThan(0);
    expect(memory).toBeLessThan(400);
    const { cluster_id } = await old.client.sealStatus();
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id });
    const admin = await access.admin(await access.balancer());
    expect((await admin.kv2('secret').get('app/db'))?.data).toEqual({ password: 'kept' });
    expect(await admin.kv2('secret').list('large')).toHaveLength(LARGE.entries);
  });
});

/** Most memory that a process has held so far, in MB, as the kernel counts it; 0 when it has ended. */
function peakMemory(pid: number): number {
  try {
    const kilobytes = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    return Math.round(Number(kilobytes ?? 0) / 1000);
  } catch {
    return 0;
  }
}
