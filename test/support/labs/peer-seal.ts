import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { readPeerSeal } from '../../../src/cluster/index.js';
import { decryptMessage, masterKey, readKeyPair, type WorkingStore } from '../../../src/custody/index.js';
import type { LabAccess } from './lab-access.js';

/** The keys of every generation so far and the master key, as base64 and in hexadecimal. */
export async function keyTexts({ environment: { store, working } }: LabAccess) {
  const { fingerprint, generation } = await readPeerSeal(store);
  const master = await masterKey(working, fingerprint);
  const texts = (key: Buffer) => [key.toString('base64'), key.toString('hex')];
  const keys = Array.from({ length: generation }, (_, index) => Buffer.from(master.keyOf(index + 1).key, 'base64'));
  return { master: texts(Buffer.from(master.bytes())), derived: keys.flatMap(texts) };
}

/** The files below a directory that have one of these texts, relative to it. */
export async function filesWith(dir: string, texts: readonly string[]): Promise<string[]> {
  const flags = ['-rlF', '-D', 'skip', '--exclude-dir=images', '--exclude-dir=dist', '--exclude-dir=usr', '-f', '-'];
  const { stdout, stderr, exitCode } = await execa('grep', [...flags, '-s', '.'], {
    cwd: dir,
    input: texts.join('\n'),
    reject: false,
  });
  if (exitCode === undefined) throw new Error(stderr);
  return stdout.split('\n').filter(Boolean);
}

/** What the holders of a lab would decrypt from the files that were exported to this directory. */
export async function sharesBelow(dir: string, working: WorkingStore) {
  const pair = await readKeyPair(working, 'lab');
  if (!pair) throw new Error('people hold the shares');
  const opened = (kind: string) =>
    Promise.all(
      readdirSync(dir)
        .filter((name) => name.startsWith(kind))
        .map((name) => decryptMessage(readFileSync(path.join(dir, name), 'base64'), pair)),
    );
  return { recovery: await opened('share-'), seal: await opened('seal-share-') };
}
