import { randomBytes } from 'node:crypto';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { identityOf, isAlive, processIdentity } from '../../lib/index.js';

const DRAFT = /\.draft-(?<pid>\d+)-(?<startTime>\d+)-(?<bootId>[0-9a-f-]{36})-[0-9a-f]{8}$/;

/** Directory where this process prepares the image for `path`. Its name identifies the process. */
export async function draftOf(path: string): Promise<string> {
  const owner = await identityOf();
  if (owner === null) throw new Error('a process that runs has an identity');
  const { pid, startTime, bootId } = owner;
  return `${path}.draft-${pid}-${startTime}-${bootId}-${randomBytes(4).toString('hex')}`;
}

/**
 * Removes the drafts of killed bakes. Drafts of running processes stay.
 *
 * @param before called for a draft before its files are deleted
 */
export async function removeAbandonedDrafts(
  images: string,
  before: (draft: string) => Promise<void> = async () => undefined,
): Promise<void> {
  const names = await readdir(images).catch(() => []);
  await Promise.all(
    names.map(async (name) => {
      if (!(await isAbandoned(name))) return;
      await before(join(images, name));
      await rm(join(images, name), { recursive: true, force: true, maxRetries: 3 });
    }),
  );
}

async function isAbandoned(name: string): Promise<boolean> {
  const { pid, startTime, bootId } = DRAFT.exec(name)?.groups ?? {};
  const owner = processIdentity.safeParse({ pid: Number(pid), startTime: Number(startTime), bootId });
  return owner.success && !(await isAlive(owner.data));
}
