import { randomBytes } from 'node:crypto';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { identityOf, isAlive } from './process-identity.js';

const DEADLINE_MS = 60_000;
const LONGEST_PAUSE_MS = 500;

/**
 * Runs brief work on a file while no other caller on this host does. Node.js has no file locks, so each caller creates
 * a claim next to the file and then looks for others: of two callers, at least one sees the other and steps back. A
 * claim is named after its process, so that of a killed one can be removed without a race.
 *
 * @throws Error when another process keeps its claim for a minute
 */
export async function exclusively<T>(path: string, work: () => Promise<T>): Promise<T> {
  const { pid, startTime, bootId } = (await identityOf()) ?? {};
  const [dir, prefix] = [dirname(path), `.${basename(path)}.claim_`];
  const own = `${prefix}${[pid, startTime, bootId, randomBytes(4).toString('hex')].join('_')}`;
  const deadline = performance.now() + DEADLINE_MS;
  for (let pause = 5; ; pause = Math.min(pause * 2, LONGEST_PAUSE_MS)) {
    await writeFile(join(dir, own), '', { mode: 0o600 });
    try {
      const rival = await rivalOf(dir, prefix, own);
      if (rival === null) return await work();
      if (performance.now() > deadline) throw new Error(`process ${rival} does not release ${path}`);
    } finally {
      await rm(join(dir, own), { force: true });
    }
    await sleep(Math.random() * pause);
  }
}

async function rivalOf(dir: string, prefix: string, own: string): Promise<number | null> {
  for (const name of await readdir(dir)) {
    if (!name.startsWith(prefix) || name === own) continue;
    const [pid, startTime, bootId = ''] = name.slice(prefix.length).split('_');
    if (await isAlive({ pid: Number(pid), startTime: Number(startTime), bootId })) return Number(pid);
    await rm(join(dir, name), { force: true });
  }
  return null;
}
