import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import * as built from '../../../src/image/assets.js';

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/** A release as `engines/lock.json` has it. */
export function locked(version: string, ...artefacts: readonly string[]) {
  return { name: 'vault', version, platform: 'linux_amd64', artefacts: artefacts.map((sum) => ({ sha256: sum })) };
}

export const FILES = {
  'agent/agent.cjs': 'the agent',
  'agent.cdx.json': JSON.stringify({ components: [{ type: 'library', name: 'ssh2', version: '1.17.0' }] }),
  'templates/engine.hcl.hbs': 'the template',
  'engines/lock.json': JSON.stringify({
    engines: [locked('1.21.4', 'dd'), locked('1.21.1', 'aa', 'bb'), locked('1.19.0', 'cc')],
  }),
};

/** Until the test file ends, constructs use the directory that the test assigns to `assets`, instead of the built one. */
export function replaceAssets(): { assets: string } {
  const dir = { assets: '' };
  vi.spyOn(built, 'assetsDir').mockImplementation(() => dir.assets);
  return dir;
}

/** A directory of built assets with these files, removed when the test is over. */
export function assetsWith(change: Readonly<Record<string, string>> = {}): string {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-assets-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return assetsInto(dir, change);
}

/** Writes built assets to this directory. */
export function assetsInto(dir: string, change: Readonly<Record<string, string>> = {}): string {
  const files = { ...FILES, ...change };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text);
  }
  const sums = Object.entries(files).map(([name, text]) => [name, sha256(text)]);
  writeFileSync(join(dir, 'assets.json'), JSON.stringify({ files: Object.fromEntries(sums) }));
  return dir;
}
