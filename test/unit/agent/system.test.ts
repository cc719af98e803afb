import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { systemReader } from '../../../src/agent/system.js';
import { NODE_RUNTIME } from '../../../src/image/machine/node-runtime.js';
import { systems } from '../../../src/operations/health/checks/systems.js';
import { foundBy } from '../../support/health.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const adviceFor = (nodes: readonly object[], day: string) =>
  foundBy(systems, { report: { environment: 'prod', nodes }, now: Date.parse(day) });

test("a system's files become advice", async () => {
  const root = await temporaryDir();
  const write = (name: string, text = '', time = new Date()) => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
    utimesSync(join(root, name), time, time);
  };
  const read = systemReader({ form: 'stock' }, root);
  const adviceOn = async (day: string) => {
    const nodes = ['a', 'b'].map((id) => ({
      id,
      address: '10.0.0.1:8210',
      system: { ...read(), runtime: NODE_RUNTIME.version },
    }));
    // The server `b` has a second node, as during an upgrade.
    const second = nodes.slice(1).map((node) => ({ ...node, id: 'b-new', host: node.id }));
    return (await adviceFor([...nodes, ...second], day)).map(({ message }) => message);
  };
  expect(read()).toMatchObject({ name: 'linux', packages_of: null, reboot_pending: false });
  write('etc/os-release', 'VERSION_ID="12"\nID=debian\n');
  write('var/lib/dpkg/info/a.md5sums', '', new Date('2026-11-01'));
  write('var/lib/dpkg/info/a.list');
  expect(await adviceOn('2027-01-01')).toEqual([]);
  write('boot/vmlinuz-7', '', new Date(0));
  expect(await adviceOn('2028-02-01')).toEqual([
    'an update waits for a reboot on a and b',
    'no package is newer than 2026-11-01 on a and b',
    'debian 12 gets no security updates after 2028-06-30 on a and b',
    'Node.js 24 gets no security updates after 2028-04-30 on a and b',
  ]);
  write('run/systemd/container');
  expect(read().reboot_pending).toBe(false);
});

test.each([
  ['rhel 9.6', '2032-05-31'],
  ['amzn 2023', '2029-06-30'],
])('%s is patched with dnf, until %s', async (name, end) => {
  const system = { name, runtime: '99', packages_of: '2027-01-01', reboot_pending: false };
  expect(await adviceFor([{ id: 'a', address: '10.0.0.1:8210', system }], end)).toMatchObject([
    { fix: expect.stringContaining("--run 'dnf -y upgrade") },
    { message: `${name} gets no security updates after ${end} on a` },
  ]);
});
