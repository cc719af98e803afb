import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { checkLocalKeys } from '../../../../src/cli/deploy/local-keys.js';
import { checkSharedStore } from '../../../../src/cli/deploy/shared-store.js';
import { writeSpec } from '../../../../src/cluster/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { processIO } from '../../../../src/lib/index.js';
import { localHost } from '../../../../src/operations/store/local-host.js';
import type { DataLocations, Server } from '../../../../src/operations/store/stack.js';
import type { SynthesisedStack } from '../../../../src/terraform/synthesis.js';
import { spec } from '../../../support/cluster/spec/example.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const KEY = 'ssh-ed25519 AAAAown';
const OWN = { address: '192.0.2.9', hostKey: KEY };
const OTHER = { address: '192.0.2.2', hostKey: 'ssh-ed25519 AAAAother' };
const EXPOSED = { code: 'QRT-STORE-EXPOSED' };

/** A project on a host with the address 192.0.2.1. */
async function project() {
  const projectDir = await temporaryDir();
  const write = (file: string, text = '') => {
    mkdirSync(dirname(join(projectDir, file)), { recursive: true });
    writeFileSync(join(projectDir, file), text);
  };
  write('etc/ssh/ssh_host_ed25519_key.pub', `${KEY} root@one\n`);
  const check = async (hosts: readonly Server[], copies?: DataLocations['copies']) => {
    const notes: string[] = [];
    const local = { ...(await localHost(join(projectDir, 'etc'))), addresses: ['192.0.2.1'] };
    await checkLocalKeys({ projectDir, name: 'prod', uses: { hosts, copies } }, local, (line) => notes.push(line));
    return notes.join('\n');
  };
  return { projectDir, write, check };
}

test('a deploy checks a local store too', async () => {
  const { projectDir: dir, write } = await project();
  write('stack.json', JSON.stringify({ locals: { quorate_hosts: [{ address: '127.0.0.1', login: { port: 22 } }] } }));
  const stack = { name: 'prod', dir, configurationFile: join(dir, 'stack.json') } as SynthesisedStack;
  await expect(checkSharedStore({ ...processIO, cwd: dir }, stack)).rejects.toMatchObject(EXPOSED);
});

test('a deploy is refused when the snapshots would be copied to the bucket of the store', async () => {
  const { projectDir: dir, write } = await project();
  const stores = { prod: { bucket: 'acme', region: 'eu-west-1' } };
  write('cdktf.json', JSON.stringify({ context: { quorate: { stores } } }));
  const copyingTo = (bucket: string) => {
    const cluster = { snapshots: { storage: { bucket } } };
    write('stack.json', JSON.stringify({ resource: { quorate_cluster: { cluster } } }));
    const stack = { name: 'prod', dir, configurationFile: join(dir, 'stack.json') };
    return checkSharedStore({ ...processIO, cwd: dir }, stack);
  };
  await expect(copyingTo('acme')).rejects.toMatchObject(EXPOSED);
  await expect(copyingTo('acme-snapshots')).resolves.toBeUndefined();
});

test('a first deploy is refused on a host of the cluster, found by host key, address or unit', async () => {
  const { check, write } = await project();
  for (const own of [OWN, { address: '192.0.2.1' }]) await expect(check([OTHER, own])).rejects.toMatchObject(EXPOSED);
  write('etc/systemd/system/quorate-prod-b-1a2b3c4d.service');
  await expect(check([OTHER])).rejects.toThrow('runs its node b-1a2b3c4d');
});

test('a forwarded port, another host key and a node of another environment do not count', async () => {
  const { check, write } = await project();
  write('etc/systemd/system/quorate-staging-b-1a2b3c4d.service');
  expect(
    await check([
      { address: '192.0.2.1', port: 2222 },
      { ...OTHER, address: '192.0.2.1' },
    ]),
  ).toBe('');
});

test('snapshot copies on this host, an existing cluster and a shared store get a warning', async () => {
  const { check, write, projectDir } = await project();
  expect(await check([OTHER], { sftp: { host: OWN.address, host_key: KEY } })).toContain('receives the copies');
  await writeSpec(openEnvironment(projectDir, 'prod').store, spec([], { environment: 'prod' }));
  expect(await check([OWN])).toMatch(/^Warning: QRT-STORE-EXPOSED/);
  const stores = { prod: { bucket: 'acme', region: 'eu-west-1' } };
  write('cdktf.json', JSON.stringify({ context: { quorate: { stores } } }));
  expect(await check([OWN])).toContain('private keys off its disk');
});

test('keys that Git already tracks get a warning', async () => {
  const { check, write, projectDir: cwd } = await project();
  write('.quorate/prod/working/authorities');
  execFileSync('git', ['init', '--quiet'], { cwd });
  expect(await check([])).toBe('');
  execFileSync('git', ['add', '--force', '.quorate'], { cwd });
  expect(await check([])).toContain('git rm -r --cached');
});
