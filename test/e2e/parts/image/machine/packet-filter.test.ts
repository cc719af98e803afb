import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { command } from '../../../../../src/drivers/nspawn/command.js';
import { installedFiles } from '../../../../../src/image/machine/installed-files.js';
import { MACHINE_USERS, PORTS } from '../../../../../src/schema/index.js';
import { HAS_MACHINES } from '../../../../support/drivers/nspawn/has-machines.js';
import { assetsWith } from '../../../../support/image/assets.js';
import { MACHINE_TEMPLATES } from '../../../../support/image/machine-templates.js';

const [MACHINE, OTHERS] = [`quorate-filter-${process.pid}`, `quorate-filter-others-${process.pid}`];
const ADDRESS = '10.21.0.1';
const FROM = { operators: '10.21.0.10', members: '10.21.0.20', balancers: '10.21.0.30', strangers: '10.21.0.40' };
const ALL = { ssh: 22, ...PORTS };

/** Nobody listens: who is let through is refused at once, and everybody else gets no answer. */
const KNOCK = `
const net = require('node:net');
const knock = (localAddress, port) => new Promise((done) => {
  const socket = net.connect({ host: '${ADDRESS}', port, localAddress });
  socket.setTimeout(500, () => { socket.destroy(); done(false); }).on('error', () => done(true));
});
const all = ([from, address]) => Promise.all(${JSON.stringify(Object.entries(ALL))}.map(async ([name, port]) =>
  (await knock(address, port)) ? [name] : [])).then((names) => [from, names.flat()]);
Promise.all(${JSON.stringify(Object.entries(FROM))}.map(all)).then((found) => console.log(JSON.stringify(Object.fromEntries(found))));`;

describe.runIf(HAS_MACHINES)('the packet filter of a machine', () => {
  beforeAll(async () => {
    for (const namespace of [MACHINE, OTHERS]) await command('ip', ['netns', 'add', namespace]);
    const link = ['link', 'add', 'others', 'type', 'veth', 'peer', 'name', 'machine', 'netns', OTHERS];
    await command('ip', ['-n', MACHINE, ...link]);
    await command('ip', ['-n', MACHINE, 'addr', 'add', `${ADDRESS}/24`, 'dev', 'others']);
    await command('ip', ['-n', MACHINE, 'link', 'set', 'others', 'up']);
    for (const address of Object.values(FROM)) {
      await command('ip', ['-n', OTHERS, 'addr', 'add', `${address}/24`, 'dev', 'machine']);
    }
    await command('ip', ['-n', OTHERS, 'link', 'set', 'machine', 'up']);
  });
  afterAll(async () => {
    for (const namespace of [MACHINE, OTHERS]) await command('ip', ['netns', 'del', namespace]);
  });

  test('lets everybody reach what is for them, and nothing else', async () => {
    const files = await installedFiles(assetsWith(MACHINE_TEMPLATES), 'engine');
    const { content = '' } = files.find(({ path }) => path === '/etc/nftables.conf') ?? {};
    // The users exist on machines only.
    const rules = Object.values(MACHINE_USERS).reduce((text, user) => text.replaceAll(user, '800'), content);
    const sets = Object.entries(FROM).slice(0, 3);
    const elements = sets.map(([set, address]) => `add element inet quorate ${set} { ${address} }\n`).join('');
    await command('ip', ['netns', 'exec', MACHINE, 'nft', '-f', '-'], `${rules}${elements}`);
    const reached = await command('ip', ['netns', 'exec', OTHERS, process.execPath, '-e', KNOCK]);
    expect(JSON.parse(reached)).toEqual({
      // Operators are clients, too: the load balancer passes their connections on with their own addresses.
      operators: ['ssh', 'api', 'probe', 'named', 'redirected'],
      // Members ask each other's agents whether followers have taken the cluster over.
      members: ['api', 'cluster', 'probe', 'redirected', 'peers'],
      balancers: ['api', 'probe', 'named', 'redirected'],
      strangers: [],
    });
  });
});
