import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { isHeldByOther, listening } from '../../../../src/agent/watch/port-watch.js';
import { PORTS } from '../../../../src/schema/index.js';

const ADDRESS = '127.64.206.9';

async function listen(): Promise<void> {
  const server = createServer().listen(PORTS.cluster, ADDRESS);
  await once(server, 'listening');
  onTestFinished(() => void server.close());
}

test('a port is held by another program unless the engine itself listens there', async () => {
  expect(isHeldByOther(ADDRESS, PORTS.cluster, process.pid)).toBe(false);
  await listen();
  expect(isHeldByOther(ADDRESS, PORTS.cluster, process.pid)).toBe(false);
  expect(isHeldByOther(ADDRESS, PORTS.cluster, process.ppid)).toBe(true);
  expect(isHeldByOther('127.64.206.10', PORTS.cluster, process.ppid)).toBe(false);
});

test('a program that listens on every address has the port, too', () => {
  const tables = [
    '   0: 00000000:2009 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 4711 1 0 100 0 0 10 0',
    `   0: ${'0'.repeat(32)}:2009 ${'0'.repeat(32)}:0000 0A 00000000:00000000 00:00000000 00000000  0  0 4712 1`,
    '   1: 0BCD407F:2009 0100007F:9999 01 00000000:00000000 00:00000000 00000000     0        0 4713 1 0 100 0 0 10 0',
  ];
  expect(tables.flatMap((table) => listening(table, ADDRESS, PORTS.cluster))).toEqual(['4711', '4712']);
});
