import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, onTestFinished, test } from 'vitest';
import { PORTS } from '../../../src/schema/index.js';
import { Sites } from '../../support/followers/sites.js';
import { LeaderWatch } from '../../support/labs/leader-watch.js';
import { killEngine } from '../../support/labs/machines.js';
import { SteadyWrites } from '../../support/labs/steady-writes.js';
import { until } from '../../support/until.js';

/** Set for the run of this file in a network namespace of its own: only there does it change the packet filter. */
const INSIDE = 'QUORATE_TEST_OWN_NETWORK';
const isInside = process.env[INSIDE] === '1';
const hasNamespaces = spawnSync('unshare', ['--net', 'nft', 'list', 'ruleset']).status === 0;

const ONE_WAY_MS = 40;
const RELAY = { host: '127.0.0.2', port: 9201 };

describe('80 ms between the sites', () => {
  if (!isInside)
    test.runIf(hasNamespaces)('in a network of its own', async ({ annotate }) => {
      const vitest = ['npx', 'vitest', 'run', '--reporter', 'verbose', fileURLToPath(import.meta.url)];
      const { exitCode, all } = await execa(
        'unshare',
        ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', '-', ...vitest],
        {
          env: { [INSIDE]: '1', NO_COLOR: '1' },
          all: true,
          reject: false,
        },
      );
      expect(exitCode, all).toBe(0);
      expect(all).toContain('1 passed');
      await annotate(/median write.*/.exec(all)?.[0] ?? '');
    });

  if (isInside)
    test('change neither write times nor elections of the primary site', async ({ annotate }) => {
      const sites = new Sites('far', {});
      onTestFinished(() => sites.remove());
      const { lab, access } = sites;
      await lab.deploy();
      const [nonVoter = { id: '', address: '' }] = (await sites.nodes()).second;
      const relay = await relayTo(nonVoter.address);
      // Its connections are made again, now through the relay.
      await killEngine(access, nonVoter.id);
      await until('the log goes through the relay', async () => relay.bytes > 0 || { not: 'yet' });
      await sites.expectLedBy('first');

      const leaders = new LeaderWatch(access, await access.balancer());
      const client = await SteadyWrites.start(access, 20);
      const times = { near: [] as number[], far: [] as number[] };
      // In turns, so that the load of the computer changes both alike.
      for (const distance of ['near', 'far', 'near', 'far', 'near', 'far'] as const) {
        relay.delayMs = distance === 'far' ? ONE_WAY_MS : 0;
        const from = client.writes.length;
        await client.goesOn(100);
        times[distance].push(...client.writes.slice(from).map(({ sent, acknowledged }) => acknowledged - sent));
      }
      expect(await client.missing()).toEqual([]);
      expect(await leaders.stop()).toHaveLength(1);
      const [near, far] = [median(times.near), median(times.far)];
      await annotate(`median write ${near} ms near, ${far} ms far`);
      // A write that waited for the non-voter would take 80 ms more.
      expect(far - near).toBeLessThan(ONE_WAY_MS);

      const { leader } = await lab.status();
      await sites.cutPower((await sites.nodes()).first.filter(({ id }) => id === leader));
      const next = await until('another voter leads', async () => {
        const status = await lab.status();
        return status.leader === null ? { not: 'yet' } : status;
      });
      expect(next).toMatchObject({ leader: expect.stringMatching(/^[a-c]-/), voters: 3 });
    });
});

/** Sends everything for the cluster port of this address through a relay that can delay it, in both directions. */
async function relayTo(address: string): Promise<{ delayMs: number; bytes: number }> {
  const relay = { delayMs: 0, bytes: 0 };
  const pass = (from: Socket, to: Socket) => {
    let sent = Promise.resolve();
    from.on('data', (chunk: Buffer) => {
      relay.bytes += chunk.length;
      const due = new Promise((resolve) => setTimeout(resolve, relay.delayMs));
      sent = sent.then(() => due).then(() => void to.write(chunk));
    });
    from.on('error', () => undefined).on('close', () => to.destroy());
  };
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: address, port: PORTS.cluster, localAddress: RELAY.host, noDelay: true });
    pass(near, far);
    pass(far, near);
  });
  await once(server.listen(RELAY).unref(), 'listening');
  const rule = `ip daddr ${address} ip saddr != ${RELAY.host} tcp dport ${PORTS.cluster} dnat to ${RELAY.host}:${RELAY.port}`;
  const input = `table ip distance {\n chain output {\n type nat hook output priority -100;\n ${rule}\n }\n}\n`;
  await execa('nft', ['-f', '-'], { input });
  return relay;
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? Number.NaN;
}
