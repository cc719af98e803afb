import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test, vi } from 'vitest';
import { NodeFaults } from '../../../../src/agent/watch/faults.js';
import { PortWatch } from '../../../../src/agent/watch/port-watch.js';
import { PORTS } from '../../../../src/schema/index.js';

const ADDRESS = '127.97.13.7';

// Only Linux shows which process has a port.
test.runIf(process.platform === 'linux')(
  'a node keeps a fault when another program releases its cluster port',
  async () => {
    const node = {
      identity: { address: ADDRESS },
      supervisor: { pid: process.ppid },
      faults: new NodeFaults(),
      log: { warn: vi.fn(), info: vi.fn(), error: vi.fn() },
      changes: { run: vi.fn() },
    };
    const watch = new PortWatch(node as never);
    const check = () => watch.poll({ is_self: false } as never, Date.now());
    const other = createServer().listen(PORTS.cluster, ADDRESS);
    await once(other, 'listening');
    await check().finally(() => once(other.close(), 'close'));
    expect(node.faults.all.map(({ kind }) => kind)).toEqual(['port-taken']);
    expect(node.changes.run).not.toHaveBeenCalled();

    await check();
    expect(node.faults.all.map(({ kind }) => kind)).toEqual(['port']);
    expect(node.changes.run).toHaveBeenCalledOnce();
  },
);
