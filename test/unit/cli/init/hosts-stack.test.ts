import { describe, expect, test } from 'vitest';
import { parseHosts } from '../../../../src/cli/init/host-list.js';
import { hostsStack } from '../../../../src/cli/init/hosts-stack.js';
import { prodStack } from '../../../../src/cli/init/prod-stack.js';
import type { Server } from '../../../../src/cli/init/servers.js';
import { initCommand } from '../../../../src/cli/init.js';

const PRIVATE = "'10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'";
const DNS: Record<string, string> = { 'one.example.com': '203.0.113.1', localhost: '127.0.0.1' };

/** A server that is listed as `entry`, and has the address `own`. */
function server(entry: string, own: string, more: Partial<Server> = {}): Server {
  const [host] = parseHosts(entry);
  if (!host) throw new Error(`no host in ${entry}`);
  return {
    host: { ...host, host_key: 'ssh-ed25519 KEY' },
    processor: 'x86_64',
    bootId: entry,
    assigned: ['127.0.0.1', own],
    source: own,
    connection: { client: '10.0.0.99', server: own },
    found: null,
    ...more,
  };
}

/** The stack without comments, in one line. */
async function codeOf(...servers: Server[]): Promise<string> {
  const text = prodStack({ name: 'openbao', version: '2.7.2' }, await hostsStack(servers, async (name) => DNS[name]));
  return text.replace(/\/\/ .*/g, '').replace(/\s+/g, ' ');
}

const [A, B, C] = [
  server('admin@10.0.0.11', '10.0.0.11'),
  server('10.0.0.12:2222', '10.0.0.12'),
  server('c', '10.0.0.13'),
];

test('three servers in a private network get a stack with only what differs from the defaults', async () => {
  const code = await codeOf(A, B, C);
  expect(code).toContain(
    [
      "[ { address: '10.0.0.11', user: 'admin', hostKey: 'ssh-ed25519 KEY', },",
      "{ address: '10.0.0.12', port: 2222, hostKey: 'ssh-ed25519 KEY', },",
      "{ address: 'c', privateAddress: '10.0.0.13', hostKey: 'ssh-ed25519 KEY', }, ]",
    ].join(' '),
  );
  expect(code).toContain('Platform.hosts(SERVERS, { }), nodes: 3, seal: Seal.peers(), custody: Custody.pgp(');
  expect(code).toMatch(/snapshots: Snapshots\.every.* deletionProtection: true/);
});

test.each([
  ['a DNS name', 'one.example.com', '10.0.0.5', true],
  ['an address behind NAT', '203.0.113.1', '10.0.0.5', true],
  ['an alias, reached over IPv6', 'one', '2001:db8::5', false],
  ['a forwarded port', '127.0.0.1', '127.0.0.1', false],
  ['a name of the loopback address', 'localhost', '127.0.0.1', false],
])('a server listed by %s gets its own address', async (_, entry, reachedAt, isName) => {
  const code = await codeOf(server(entry, '10.0.0.5', { connection: { client: '::1', server: reachedAt } }));
  expect(code).toContain("privateAddress: '10.0.0.5'");
  expect(/names: (\S+),/.exec(code)?.[1]).toBe(isName ? `['${entry}']` : undefined);
});

test('the address of the connection comes before that of the default route', async () => {
  const twoCards = { assigned: ['203.0.113.1', '10.0.0.5'], source: '203.0.113.1' };
  expect(await codeOf(server('one', '10.0.0.5', twoCards))).toContain("privateAddress: '10.0.0.5'");
});

test.each([
  ['203.0.113.1', '198.51.100.7', `${PRIVATE}, '198.51.100.7/32'`],
  ['10.0.0.5', '198.51.100.7', `${PRIVATE}, '198.51.100.7/32'`],
  ['203.0.113.1', '2001:db8::7', PRIVATE],
])('a server at %s and an operator at %s get their networks listed', async (own, client, networks) => {
  const code = await codeOf(server(own, own, { connection: { client, server: own } }));
  expect(code).toContain(`{ clients: [${networks}], operators: [${networks}], }`);
});

test('ARM servers get their architecture', async () => {
  expect(await codeOf({ ...A, processor: 'aarch64' })).toContain("{ architecture: 'arm64', }");
});

describe('is refused:', () => {
  test.each([
    ['10.0.0.13 is aarch64', server('10.0.0.13', '10.0.0.13', { processor: 'aarch64' })],
    ['c is riscv64', { ...C, processor: 'riscv64' }],
    ['10.0.0.11 and c are the same server', { ...A, host: C.host }],
    ['11 and c are the same server', { ...A, host: C.host, assigned: [...A.assigned, '172.17.0.1'] }],
    ['both have the address 10.0.0.11', server('c', '10.0.0.11')],
    ['has no default route', { ...C, source: undefined, connection: { client: '::1', server: '::1' } }],
  ])('%s', async (message, third) => {
    const refusal = { code: 'QRT-HOST-LIST', message: expect.stringContaining(message) };
    await expect(codeOf(A, B, third)).rejects.toMatchObject(refusal);
  });

  test.each([
    ['a,b', 'lists 2 servers, expected 1, 3, 5 or 7'],
    ['a,b,', 'lists 2 servers'],
    [',', 'lists 0 servers'],
    ['ssh://a/srv', 'is not a server'],
    ['a,x@a:2222,b', 'lists a twice'],
    ['a:70000', 'port:'],
    ['a:ssh', 'is not a server'],
    ['-oProxyCommand=x', 'address:'],
    ["o'neil@a", 'user:'],
  ])('the list %s', (list, message) => {
    expect(() => parseHosts(list)).toThrow(message);
  });
});

test.each([[['a,x@b:2222,c,']], [['a x@b:2222\r\nc']], [['a,', 'x@b:2222', 'c']], [['ssh://a,ssh://x@b:2222/,c']]])(
  '--hosts takes the arguments %j',
  (words) => {
    const command = initCommand();
    expect(command.parseOptions(['--hosts', ...words, '--yes'])).toEqual({ operands: [], unknown: [] });
    expect(parseHosts(command.opts()['hosts'])).toEqual(parseHosts('a,x@b:2222,c'));
  },
);
