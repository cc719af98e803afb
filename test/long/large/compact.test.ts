import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { readPeerSeal } from '../../../src/cluster/index.js';
import { wholeLog } from '../../../src/operations/compact/gain.js';
import { ENGINE, SEAL } from '../../support/labs/engine.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { NumberedWrites } from '../../support/labs/numbered-writes.js';
import { fewestLive, VoterWatch } from '../../support/labs/voter-watch.js';
import { until } from '../../support/until.js';

/** A joiner goes through the leader's log from its beginning. Only a longer log has lost that, so that data is copied. */
const LOG_ENTRIES = wholeLog(ENGINE);
/** Each is written and deleted. */
const VALUES = Math.ceil(LOG_ENTRIES / 2) + 500;
const VALUE_BYTES = 10 * 1024;
const AT_ONCE = 16;
const COUNTED_MS = 60_000;
/** OpenBao looks every two minutes whether its log is long enough to be shortened. */
const SHORTENED_MS = 300_000;
const FREE_LOG_PAGES = /free_pages\{[^}]*database="logstore"[^}]*\} (\S+)/;

const compacted = z.object({
  result: z.string(),
  nodes: z.array(z.object({ node_before: z.string(), node: z.string(), bytes_before: z.number(), bytes: z.number() })),
});

describe('quorate compact', () => {
  let lab: Lab;
  let access: LabAccess;
  let balancer: string;
  const compact = (...args: readonly string[]) => lab.quorate(['compact', lab.environment, ...args]);

  beforeAll(async () => {
    lab = Lab.create({ label: 'compact' });
    access = new LabAccess(lab);
    await lab.deploy();
    const { leader, nodes } = await lab.status();
    const address = nodes.find(({ id }) => id === leader)?.address ?? '';
    await access.prepareMount(address);
    const value = () => randomBytes((VALUE_BYTES * 3) / 4).toString('base64');
    await each(async (number, kv) => void (await kv.put(`much/${number}`, { value: value() })), address);
    await each((number, kv) => kv.remove(`much/${number}`), address);
    // Vault shortens its log when it takes a snapshot, OpenBao by itself.
    const { exitCode, text } = await lab.quorate(['snapshot', 'take', lab.environment]);
    expect(exitCode, text).toBe(0);
    await until(
      'the leader has shortened its log',
      async () => {
        const pages = Number(FREE_LOG_PAGES.exec(await (await access.admin(address)).metrics())?.[1]);
        return pages > 1_000 || { not: pages };
      },
      SHORTENED_MS,
    );
    balancer = await access.balancer();
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  type Kv = ReturnType<Awaited<ReturnType<LabAccess['admin']>>['kv2']>;

  async function each(work: (number: number, kv: Kv) => Promise<void>, address: string): Promise<void> {
    const numbers = Array.from({ length: VALUES }, (_, number) => number).values();
    const worker = async () => {
      for (const number of numbers) await work(number, (await access.admin(address)).kv2(MOUNT));
    };
    await Promise.all(Array.from({ length: AT_ONCE }, worker));
  }

  test('gives the room of deleted data back, while clients write and three nodes vote', async ({ annotate }) => {
    const before = await lab.status();
    expect(before.nodes[0]?.applied_index).toBeGreaterThan(LOG_ENTRIES);
    await until(
      'the engine counts its free pages',
      async () => {
        const { text } = await compact('--plan');
        return /[1-9]\d* MiB of \d+ MiB are free/.test(text) || { not: text };
      },
      COUNTED_MS,
    );
    const writes = new NumberedWrites(access, balancer, 20);
    const voters = new VoterWatch(access);
    const { exitCode, stdout, text } = await compact('--json');
    await writes.stop();
    const seen = await voters.stop();
    expect(exitCode, text).toBe(0);
    const { result, nodes } = compacted.parse(JSON.parse(stdout));
    await annotate(nodes.map(({ bytes_before, bytes }) => `${bytes_before} -> ${bytes}`).join(', '));
    expect(result).toBe('compacted');
    for (const one of nodes) {
      expect(one.node).not.toBe(one.node_before);
      expect(one.bytes).toBeLessThan(one.bytes_before / 2);
    }
    // With the peer seal, every removal rotates the key, which restarts one engine at a time.
    const rotatesKey = SEAL === 'peers';
    if (rotatesKey) expect((await readPeerSeal(access.environment.store)).generation).toBe(1 + nodes.length);
    expect(seen.filter((sighting) => sighting.voters.length < 3)).toEqual([]);
    expect(fewestLive(seen)).toBeGreaterThanOrEqual(rotatesKey ? 2 : 3);
    const notRestarted = seen.flatMap(({ voters, live }, index) =>
      live.length < 3 ? voters.filter((id) => !seen.slice(index).some((later) => later.live.includes(id))) : [],
    );
    expect(notRestarted).toEqual([]);
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    expect(writes.acknowledged.length).toBeGreaterThan(100);
    expect(await writes.lost()).toEqual([]);
  });

  test('does nothing when there is nothing to gain', async () => {
    const before = await lab.status();
    const { exitCode, text } = await compact();
    expect(exitCode, text).toBe(0);
    expect(text).toContain('nothing to reclaim');
    expect((await lab.status()).nodes.map(({ id }) => id)).toEqual(before.nodes.map(({ id }) => id));
  });
});
