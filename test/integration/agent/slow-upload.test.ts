import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { uploadSnapshot } from '../../../src/engine/index.js';
import { type Bootstrapped, bootstrapped } from '../../support/agent/bootstrapped.js';
import { HAS_VAULT, testEngine } from '../../support/engine/test-engine.js';
import { EVERYTHING } from '../../support/everything.js';
import { until } from '../../support/until.js';

const PIECES = 100;

/** Uploads an archive in the same way as a restore, over a connection that takes this long for it. */
async function uploadOver(seconds: number, archive: Buffer, { root }: Bootstrapped): Promise<void> {
  const dir = mkdtempSync(join(tmpdir(), 'slow-upload-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const pipe = join(dir, 'archive');
  execFileSync('mkfifo', [pipe]);
  const feed = async () => {
    const end = await open(pipe, 'w');
    try {
      const size = Math.ceil(archive.length / PIECES);
      for (let at = 0; at < archive.length; at += size) {
        await end.write(archive.subarray(at, at + size));
        await delay((seconds * 1_000) / PIECES);
      }
    } finally {
      await end.close();
    }
  };
  const feeding = feed().catch(() => undefined);
  try {
    const { signal } = new AbortController();
    await uploadSnapshot(root, { id: 'slow', file: pipe }, { force: false, signal });
  } finally {
    await feeding;
  }
}

const value = async ({ root }: Bootstrapped) => (await root.read('cubbyhole/canary'))?.['value'];

test.runIf(HAS_VAULT)(
  'an upload that is too slow for the engine fails with an error that says so, and changes nothing',
  async () => {
    const short = (template: string) => template.replace('http_read_timeout = "30m"', 'http_read_timeout = "2s"');
    const cluster = await bootstrapped(await testEngine(), { name: 'vault', version: '1.21.4' }, short);
    try {
      await cluster.root.write('cubbyhole/canary', { value: 'before' });
      const archive = await buffer(await cluster.root.raft.snapshot());
      await cluster.root.write('cubbyhole/canary', { value: 'after' });
      await expect(uploadOver(4, archive, cluster)).rejects.toMatchObject({
        message: expect.stringContaining('i/o timeout'),
      });
      expect(await value(cluster)).toBe('after');
    } finally {
      await cluster.stop();
    }
  },
  300_000,
);

// Longer than the 30 s that a listener gives an upload by default, and than the 90 s of a request.
test.runIf(EVERYTHING).each([
  ['vault', '1.21.4'],
  ['openbao', '2.7.2'],
] as const)(
  'a snapshot that takes 95 s to arrive is restored by %s %s',
  async (name, version) => {
    const cluster = await bootstrapped(await testEngine(version, name), { name, version });
    try {
      await cluster.root.write('cubbyhole/canary', { value: 'before' });
      const archive = await buffer(await cluster.root.raft.snapshot());
      await cluster.root.write('cubbyhole/canary', { value: 'after' });
      await uploadOver(95, archive, cluster);
      await until('the snapshot is back', async () => {
        const seen = await value(cluster).catch((error: unknown) => error);
        return seen === 'before' ? true : { not: seen };
      });
    } finally {
      await cluster.stop();
    }
  },
  300_000,
);

test.runIf(EVERYTHING)(
  'a slow upload does not keep an engine from stepping down',
  async () => {
    const cluster = await bootstrapped(await testEngine(), { name: 'vault', version: '1.21.4' });
    try {
      await cluster.root.write('cubbyhole/canary', { value: 'there' });
      const archive = await buffer(await cluster.root.raft.snapshot());
      const ended = expect(uploadOver(120, archive, cluster)).rejects.toMatchObject({ code: 'QRT-NOT-REACHED' });
      await delay(3_000);
      await cluster.root.stepDown({ deadlineMs: 200_000 }).catch(() => undefined);
      await ended;
      await until('it serves again', async () => {
        const seen = await value(cluster).catch((error: unknown) => error);
        return seen === 'there' ? true : { not: seen };
      });
    } finally {
      await cluster.stop();
    }
  },
  300_000,
);
