import { isAscii } from 'node:buffer';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import path from 'node:path';
import { cachedDataVersionTag, deserialize, serialize } from 'node:v8';
import { Script } from 'node:vm';
import { hexSha256 } from './checksum.js';

/** Number of most recently used entries to keep. Every release, and every change of a checkout, adds new ones. */
const KEPT_ENTRIES = 24;

/** V8's code for the parts of a program, by the hash of their source: V8 itself only checks its length. */
type Code = Map<string, Buffer>;

/**
 * Runs a CommonJS bundle, and the parts beside it that it requires, with V8's compiled code from an earlier run. That
 * saves a third of the time that it takes to start. The code is kept in the user's cache directory.
 *
 * @param bundle absolute path of the bundle. It must not call `import()`: Node.js 20 cannot do that in kept code.
 * @param use what it is run for, such as a command. Code is kept for each use, because each calls other functions.
 */
export function runWithCodeCache(bundle: string, use = ''): void {
  const dir = path.dirname(bundle);
  const first = sourceOf(bundle);
  // The tag stands for V8's version and options.
  const tag = cachedDataVersionTag();
  const caches = process.env['XDG_CACHE_HOME'] || path.join(homedir(), '.cache');
  const name = hashOf([process.version, process.arch, tag, first.hash, use].join());
  const entry = path.join(caches, 'quorate', 'v8', `${name}.bin`);
  const code = readOwn(entry);
  const compiled = new Map<string, Script>();
  const modules = new Map<string, { exports: unknown }>();
  const ordinary = createRequire(bundle);

  const require = (id: string): unknown => (PART.test(id) ? load(path.join(dir, id)) : ordinary(id));
  const load = (file: string): unknown => {
    const known = modules.get(file);
    if (known) return known.exports;
    const { text, hash } = file === bundle ? first : sourceOf(file);
    const cachedData = code.get(hash);
    const script = new Script(`(function (exports, require, module, __filename, __dirname) {${text}\n})`, {
      filename: file,
      ...(cachedData && { cachedData }),
    });
    if (!cachedData || script.cachedDataRejected) compiled.set(hash, script);
    const module = { exports: {} };
    modules.set(file, module);
    script.runInThisContext()(module.exports, Object.assign(require, ordinary), module, file, dir);
    return module.exports;
  };

  // At exit the code includes the functions that were called in this run.
  process.once('exit', () => compiled.size > 0 && cachedDataVersionTag() === tag && keep(entry, code, compiled));
  load(bundle);
}

const PART = /^\.\/[^/]+\.cjs$/;

function sourceOf(file: string): { readonly text: string; readonly hash: string } {
  const bytes = readFileSync(file);
  // Latin-1 is much faster to decode, and V8 needs half the memory for it.
  return { text: bytes.toString(isAscii(bytes) ? 'latin1' : 'utf8'), hash: hashOf(bytes) };
}

function hashOf(content: Uint8Array | string): string {
  return hexSha256(content).slice(0, 32);
}

/** Reads a cache entry only if this user owns it and its directory, because the compiled code will be executed. */
function readOwn(entry: string): Code {
  try {
    const owners = [statSync(path.dirname(entry)).uid, statSync(entry).uid];
    if (owners.some((owner) => owner !== process.getuid?.())) return new Map();
    utimesSync(entry, new Date(), new Date());
    return new Map(deserialize(readFileSync(entry)));
  } catch {
    return new Map();
  }
}

/** Writes a cache entry. Errors are ignored: without a cache the next start only takes longer. */
function keep(entry: string, code: Code, compiled: ReadonlyMap<string, Script>): void {
  const dir = path.dirname(entry);
  try {
    // Only this directory is private: engines lie beside it.
    mkdirSync(path.dirname(dir), { recursive: true });
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    // Root with another user's home would delete that user's entries, and never read its own.
    if (statSync(dir).uid !== process.getuid?.()) return;
    for (const [hash, script] of compiled) code.set(hash, script.createCachedData());
    const draft = `${entry}.${process.pid}`;
    // V8 does not check the code that it is given: half an entry must not outlast a power cut.
    writeFileSync(draft, serialize(code), { mode: 0o600, flush: true });
    renameSync(draft, entry);
    const entries = readdirSync(dir).map((name) => path.join(dir, name));
    const byAge = entries.toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
    for (const old of byAge.slice(KEPT_ENTRIES)) rmSync(old, { force: true });
  } catch {
    // A draft that stays behind is deleted later, like every old entry.
  }
}
