import { spawnSync } from 'node:child_process';
import {
  chownSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { deserialize } from 'node:v8';
import { build } from 'esbuild';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { pureSources } from '../../../scripts/setup/pure-sources.mjs';

let dir: string;

const cache = () => path.join(dir, 'cache/quorate/v8');
const entries = () => readdirSync(cache());

beforeAll(async () => {
  dir = mkdtempSync(path.join(tmpdir(), 'launch-'));
  await build({
    entryPoints: ['src/provider/launch.ts'],
    outfile: path.join(dir, 'provider.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    plugins: [pureSources],
  });
});
afterAll(() => rmSync(dir, { recursive: true }));
beforeEach(() => rmSync(path.join(dir, 'cache'), { recursive: true, force: true }));

function run(source: string): { stdout: string; status: number | null } {
  writeFileSync(path.join(dir, 'provider.cjs'), source);
  const env = { PATH: process.env['PATH'], XDG_CACHE_HOME: path.join(dir, 'cache') };
  const { stdout, status } = spawnSync('node', [path.join(dir, 'provider.mjs')], { env, encoding: 'utf8' });
  return { stdout, status };
}

describe('the launcher', () => {
  it('runs the bundle as a CommonJS module in its own directory, also from kept code', () => {
    const source = `const { basename } = require('node:path');
      console.log(basename(__filename), basename(__dirname) === ${JSON.stringify(path.basename(dir))});
      process.exit(module.exports === exports ? 3 : 4);`;
    expect([run(source), run(source)]).toEqual(Array(2).fill({ stdout: 'provider.cjs true\n', status: 3 }));
  });

  it('loads each part beside it once, and never runs the code of its earlier text', () => {
    const source = 'console.log(require("./part.cjs").word, require("./part.cjs") === require("./part.cjs"))';
    for (const word of ['one', 'two', 'one']) {
      writeFileSync(path.join(dir, 'part.cjs'), `module.exports = { word: '${word}' };`);
      expect(run(source).stdout).toBe(`${word} true\n`);
    }
  });

  it('adds the code of a part that only a later run needs', () => {
    const source = 'if (require("node:fs").existsSync(__dirname + "/later.cjs")) require("./later.cjs")';
    run(source);
    const parts = () => deserialize(readFileSync(path.join(cache(), entries()[0] ?? ''))).size;
    expect(parts()).toBe(1);
    writeFileSync(path.join(dir, 'later.cjs'), '');
    run(source);
    expect(parts()).toBe(2);
  });

  it('keeps no code that was compiled with other options of V8', () => {
    expect(run('require("node:v8").setFlagsFromString("--semi-space-growth-factor=1")').status).toBe(0);
    expect(existsSync(cache())).toBe(false);
  });

  it.runIf(process.getuid?.() === 0)('neither reads nor writes the directory of another user', () => {
    const source = 'console.log("ok")';
    run(source);
    const entry = path.join(cache(), entries()[0] ?? '');
    writeFileSync(entry, 'theirs');
    chownSync(cache(), 65_534, 65_534);
    expect(run(source)).toEqual({ stdout: 'ok\n', status: 0 });
    expect(readFileSync(entry, 'utf8')).toBe('theirs');
  });

  it('keeps compiled code after the first run and uses it in the next', () => {
    const source = 'console.log("same")';
    run(source);
    const [entry = ''] = entries();
    const first = statSync(path.join(cache(), entry)).ino;
    expect(run(source).stdout).toBe('same\n');
    expect(statSync(path.join(cache(), entry)).ino).toBe(first);
  });

  it('never runs the code of another bundle of the same length', () => {
    expect(run('console.log("one")').stdout).toBe('one\n');
    expect(run('console.log("two")').stdout).toBe('two\n');
    expect(entries()).toHaveLength(2);
  });

  it('ignores a damaged cache entry and writes it again', () => {
    const source = 'console.log("ok")';
    run(source);
    const [entry = ''] = entries();
    writeFileSync(path.join(cache(), entry), 'broken');
    expect(run(source)).toEqual({ stdout: 'ok\n', status: 0 });
    expect(readFileSync(path.join(cache(), entry), 'latin1')).not.toBe('broken');
  });

  it('runs without a cache if none can be written', () => {
    writeFileSync(path.join(dir, 'cache'), 'a file');
    expect(run('console.log("ok")')).toEqual({ stdout: 'ok\n', status: 0 });
  });

  it('keeps only the entries that were used last', () => {
    run('console.log("often")');
    const [often] = entries();
    for (let version = 0; version < 25; version += 1) {
      if (version === 20) run('console.log("often")');
      run(`console.log(${version})`);
    }
    expect(entries()).toHaveLength(24);
    expect(entries()).toContain(often);
  });
});
