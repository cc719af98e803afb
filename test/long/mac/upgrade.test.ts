import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ENGINE, NEW, OLD } from '../../support/labs/engine.js';
import { labOnMac } from '../../support/mac/lab.js';
import { HAS_MAC } from '../../support/mac.js';

const { lab, quorate } = labOnMac([OLD.QUORATE_LAB_ENGINE, NEW.QUORATE_LAB_ENGINE]);
const client = (...args: string[]) => quorate('exec', '--', ENGINE.name === 'vault' ? 'vault' : 'bao', ...args);

test.skipIf(!HAS_MAC)('a lab is deployed on blocks of ports of 127.0.0.1', async () => {
  await lab.deploy(OLD);
  const { nodes, ...status } = await lab.status();
  expect(status).toMatchObject({ healthy: true, voters: 3, load_balancer: { address: '127.0.0.1', port: 8200 } });
  expect(nodes.map(({ address }) => address).join()).toMatch(/^(127\.0\.0\.1:2\d{3}0,?){3}$/);
  await client('secrets', 'enable', 'kv');
  await client('write', 'kv/app', 'password=kept');
});

test.skipIf(!HAS_MAC)('it is upgraded, and keeps its data', async () => {
  const { text } = await lab.deploy(NEW);
  expect(text).toMatch(/ requests failed, .*, 3 machines replaced, write gap \d+\.\d\d s, 0 ackn/);
  const nodes = Array(3).fill({ version: ENGINE.version, voter: true });
  expect(await lab.status()).toMatchObject({ healthy: true, nodes });
  expect(await client('read', '-field=password', 'kv/app')).toBe('kept');
});

test.skipIf(!HAS_MAC)('it is removed, with all its processes', async () => {
  const processes = () =>
    execFileSync('ps', ['-A', '-ww', '-o', 'command='], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(`.quorate/${lab.environment}/`));
  // Three agents, three engines, and the load balancer.
  expect(processes().length).toBeGreaterThanOrEqual(7);
  await quorate('down');
  expect(processes()).toEqual([]);
  expect(existsSync(lab.store)).toBe(false);
});
