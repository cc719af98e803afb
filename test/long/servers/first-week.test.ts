import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const ALIAS = 'vault-1';
let rented: RentedServers;
let one: Server;
let config: string;

const configFile = () => join(rented.lab.home, '.ssh', 'config');
const run = (script: string) => rented.rig.run(one.name, script);
const aliasFor = ({ address, identityFile }: Server) =>
  writeFileSync(configFile(), `Host ${ALIAS}\n  HostName ${address}\n  IdentityFile ${identityFile}\n${config}`);
const list = (address: string, more: object = {}) =>
  rented.declare([one], 'openbao@2.7.2', { nodes: 1, hosts: [{ address, privateAddress: one.address, ...more }] });

async function quorate(expected: number, command: string, ...args: string[]): Promise<string> {
  const { exitCode, text } = await rented.quorate(command, ...args);
  expect(exitCode, text).toBe(expected);
  return text;
}
const deploy = () => quorate(0, 'deploy', '--auto-approve');

describe.runIf(HAS_RIG)("a new team's mistakes with one server", () => {
  beforeAll(async () => {
    const started = await RentedServers.start('nspawn', ['one']);
    [rented, one] = [started.rented, started.servers[0] as Server];
    config = readFileSync(configFile(), 'utf8');
  });
  afterAll(() => rented?.stop());

  test('doctor finds a server that has neither nft nor a mirror, and leaves nothing on it', async () => {
    list(one.address);
    const settings = '/etc/apt/apt.conf.d/zz-no-mirror';
    await run(`echo 'Dir::Etc::SourceList "/dev/null"; Dir::Etc::SourceParts "-";' > ${settings}`);
    const text = await quorate(1, 'doctor').finally(() => run(`rm ${settings}`));
    expect(text).toContain('nft is not installed, and cannot be downloaded: E: ');
    expect(await quorate(0, 'doctor')).toContain('can run a node');
    expect(await run("touch /var/tmp/quorate-seen; find /var/tmp -name 'quorate-*'")).toBe('/var/tmp/quorate-seen');
  });

  test('a misspelt option is reported by synthesis and review, and stops no deploy', async () => {
    list(one.address, { zoen: 'rack-1' });
    const text = await deploy();
    expect(text).toContain("warning: Platform.hosts has no option '[0].zoen'; the nearest valid name is 'zone'");
    expect(text).toContain('QRV-OPTION-UNKNOWN');
  });

  test('another name for a server keeps its node, and one that leads to another server is refused', async () => {
    const [before] = (await rented.lab.status()).nodes;
    list(ALIAS);
    aliasFor(rented.jump);
    expect((await rented.quorate('diff')).text).toContain('QRT-HOST-RENAMED');
    aliasFor(one);
    await deploy();
    expect(await rented.lab.status()).toMatchObject({ healthy: true, nodes: [{ id: before?.id, host: ALIAS }] });
    expect(await deploy()).toContain('nothing to do');
  });

  test('an operator without the alias is told so, and is not sent to deploy', async () => {
    for (const own of [config, '']) {
      writeFileSync(configFile(), own);
      const { problems } = await rented.lab.status();
      const fix = expect.stringContaining('SSH alias');
      expect(problems).toMatchObject(['QRT-LEADER-UNKNOWN', 'QRT-HOST-LOGIN'].map((code) => ({ code, fix })));
    }
  });

  test('a node is replaced while its server gets another name, and the new one has other users', async () => {
    aliasFor(one);
    list(one.address, { zone: 'rack-1' });
    await deploy();
    expect(await rented.lab.status()).toMatchObject({ healthy: true, nodes: [{ zone: 'rack-1', host: one.address }] });
    expect(await run('stat -c %u /var/lib/quorate-services/*/home')).toBe('60802');
  });
});
