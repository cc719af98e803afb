import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fromBuffer } from 'yauzl';
import { decryptMessage, readKeyPair } from '../../../src/custody/index.js';
import { hasCode } from '../../../src/protocol/errors.js';
import type { LabAccess } from './lab-access.js';

/** A secret that may only be in certain files, and its name for messages. */
export interface Secret {
  readonly name: string;
  readonly text: string;
}

/** Files in which secrets belong: the working store, the login for plans, and files of machines with mode 0600. */
const HOMES =
  /\/(working\/.*|review\/.*|machines\/[^/]+\/(tls\/(node|door)\.key|config\/(seal-token\.json|seal-server\.json|seal-credentials|storage-credentials|engine\.hcl)))$/;
/** Not searched: sources that were there before, links, and data that the engine encrypts. */
const SKIPPED = /\/(node_modules|images|data|dist|src|engines|scripts|templates)$/;

/** The root token of a running deploy: it exists, encrypted, only for seconds, from the init to its revocation. */
export async function rootTokenOf({ cluster, environment }: LabAccess): Promise<string | undefined> {
  const entry = await cluster.sealed.read().catch(() => undefined);
  if (!entry || !('root_token' in entry) || !entry.root_token) return undefined;
  const pair = await readKeyPair(environment.working, 'bootstrap').catch(() => undefined);
  return pair && (await decryptMessage(entry.root_token, pair).catch(() => undefined));
}

/** The recovery shares, decrypted with the lab's own key, in both formats that engines accept. */
export async function sharesOf({ cluster, environment }: LabAccess): Promise<Secret[]> {
  const entry = await cluster.sealed.read();
  const pair = await readKeyPair(environment.working, 'lab');
  if (entry?.state !== 'confirmed' || !pair) throw new Error('custody holds no shares of a lab');
  const shares = await Promise.all(entry.messages.map((message) => decryptMessage(message, pair)));
  return shares.flatMap((share, index) => [
    { name: `share ${index + 1}`, text: share },
    { name: `share ${index + 1} in base64`, text: Buffer.from(share, 'hex').toString('base64') },
  ]);
}

/** The tokens and private keys in files in which they belong, each named by its file. */
export function secretsAtHome(store: string): Secret[] {
  return filesBelow(store)
    .filter(([file]) => HOMES.test(file))
    .flatMap(([file, content]) => {
      const text = content.replaceAll('\\n', '\n');
      // Vault's tokens begin with `hvs.` or `hvb.`, those of OpenBao with `s.` or `b.`.
      const tokens = text.match(/\b(?:hv)?[sb]\.[\w-]{20,}/g) ?? [];
      const unsealKeys = [...text.matchAll(/"unseal_key":\s*"([^"]+)"/g)].map((match) => match[1] ?? '');
      const keys = [...text.matchAll(/-----BEGIN (?:PGP )?PRIVATE KEY[^-]*-----\s+([^-]+)/g)].map(longestLine);
      return [...tokens, ...unsealKeys, ...keys].map((secret) => ({ name: path.relative(store, file), text: secret }));
    });
}

/** Secrets that were found in other places, as `secret in place`. */
export function leaks(
  secrets: readonly Secret[],
  locations: Iterable<readonly [where: string, text: string]>,
): string[] {
  const found = new Set<string>();
  for (const [where, text] of locations) {
    for (const { name, text: secret } of secrets) if (text.includes(secret)) found.add(`${name} in ${where}`);
  }
  return [...found];
}

/** Every file below a directory except those in which secrets belong; for plan files also the files packed in them. */
export async function textsBelow(dir: string): Promise<[string, string][]> {
  const locations = filesBelow(dir).filter(([file]) => !HOMES.test(file));
  const packed = locations.filter(([, text]) => text.startsWith('PK\x03\x04'));
  for (const [file, archive] of packed) {
    for (const [name, text] of await unpacked(Buffer.from(archive, 'latin1')))
      locations.push([`${file}!${name}`, text]);
  }
  return locations;
}

function longestLine(match: RegExpExecArray): string {
  return (match[1] ?? '').split('\n').reduce((longest, line) => (line.length > longest.length ? line : longest), '');
}

/** The files below a directory that are not empty, with their bytes as text. */
function filesBelow(dir: string): [file: string, text: string][] {
  return readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    const file = path.join(dir, entry.name);
    if (entry.isDirectory()) return SKIPPED.test(file) ? [] : (unlessDeleted(() => filesBelow(file)) ?? []);
    const text = entry.isFile() && unlessDeleted(() => readFileSync(file, 'latin1'));
    return text ? [[file, text]] : [];
  });
}

/** A running cluster deletes files during the search, for example when it thins out its snapshots. */
function unlessDeleted<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return undefined;
    throw error;
  }
}

function unpacked(archive: Buffer): Promise<[string, string][]> {
  return new Promise((resolve, reject) => {
    const entries: [string, string][] = [];
    fromBuffer(archive, { lazyEntries: true }, (error, zip) => {
      if (error) return reject(error);
      zip.on('entry', (entry) => {
        zip.openReadStream(entry, async (failure, stream) => {
          if (failure) return reject(failure);
          entries.push([entry.fileName, Buffer.concat(await stream.toArray()).toString('latin1')]);
          zip.readEntry();
        });
      });
      zip.on('end', () => resolve(entries));
      zip.on('error', reject);
      zip.readEntry();
    });
  });
}
