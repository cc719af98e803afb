import { spawn } from 'node:child_process';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { command } from '../../../../../src/drivers/nspawn/command.js';
import { namespaceOfMachine, unplug } from '../../../../../src/drivers/nspawn/fabric.js';
import { CloudNetwork } from '../../../../support/aws/platform/network.js';
import { filterOf, type Rules } from '../../../../support/aws/platform/security-groups.js';
import { HAS_MACHINES } from '../../../../support/drivers/nspawn/has-machines.js';
import { until } from '../../../../support/until.js';

const [CLIENT, SERVER] = ['groups-client', 'groups-server'];
const [FROM, TO] = ['10.21.0.4', '10.21.1.4'];
const PORT = 8200;
const LISTEN = `require('node:net').createServer((socket) => socket.end()).listen(${PORT})`;
const CONNECT = `
const socket = require('node:net').connect({ host: '${TO}', port: ${PORT}, timeout: 1000 });
const end = (word) => { process.stdout.write(word); process.exit(0); };
socket.on('connect', () => end('answered')).on('timeout', () => end('dropped')).on('error', (error) => end(error.code));`;

const tcp = { IpProtocol: 'tcp', FromPort: PORT, ToPort: PORT + 1 };
const toServers: Rules = {
  GroupId: 'sg-clients',
  IpPermissionsEgress: [{ ...tcp, UserIdGroupPairs: [{ GroupId: 'sg-servers' }] }],
};
const fromNetwork: Rules = {
  GroupId: 'sg-servers',
  IpPermissions: [{ ...tcp, IpRanges: [{ CidrIp: '10.21.0.0/24' }] }],
};

describe.runIf(HAS_MACHINES)('security groups of the test platform', () => {
  let network: CloudNetwork;
  let server: ReturnType<typeof spawn>;

  beforeAll(async () => {
    network = await CloudNetwork.open('10.21.0', []);
    await network.plug(CLIENT, FROM);
    await network.plug(SERVER, TO);
    server = spawn('ip', ['netns', 'exec', namespaceOfMachine(SERVER), process.execPath, '-e', LISTEN]);
    await until('the server answers', async () => {
      const answer = await connect();
      return answer === 'answered' ? true : { not: answer };
    });
  });
  afterAll(async () => {
    server?.kill();
    for (const machine of [CLIENT, SERVER]) await unplug(machine);
    await network.close();
  });

  async function connect(): Promise<string> {
    const inside = ['netns', 'exec', namespaceOfMachine(CLIENT), process.execPath, '-e', CONNECT];
    return (await execa('ip', inside)).stdout;
  }

  async function withRules(...rules: Rules[]): Promise<string> {
    const interfaces = [
      { address: FROM, groups: ['sg-clients'] },
      { address: TO, groups: ['sg-servers'] },
    ];
    const text = filterOf(interfaces, rules, '10.21.0.251');
    await command('ip', ['netns', 'exec', network.services, 'nft', '-f', '-'], text);
    return await connect();
  }

  test('let a connection through that both sides have a rule for, and no other', async () => {
    expect(await withRules(toServers, fromNetwork)).toBe('answered');
    expect(await withRules(toServers)).toBe('dropped');
    expect(await withRules(fromNetwork)).toBe('dropped');
    expect(await withRules()).toBe('dropped');
  });
});
