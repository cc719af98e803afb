import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Metafile } from 'esbuild';
import { afterAll, expect, test } from 'vitest';

const listed: string[] = createRequire(import.meta.url)('../../../scripts/agent-boundary.cjs');
const isListed = (file: string) => listed.some((pattern) => file.match(pattern));
const out = mkdtempSync(path.join(tmpdir(), 'quorate-agent-'));
const { buildAgent } = await import(new URL('../../../scripts/bundle.mjs', import.meta.url).href);
const metafile: Metafile = (await buildAgent(out)).metafile;
const inputs = Object.keys(metafile.inputs);

afterAll(() => rmSync(out, { recursive: true }));

test('the agent is built from the listed sources only, and from each entry of the list', () => {
  expect(inputs.filter((file) => !file.includes('node_modules/') && !isListed(file))).toEqual([]);
  expect(listed.filter((pattern) => !inputs.some((file) => file.match(pattern)))).toEqual([]);
  expect(['src/schema/index.ts', 'src/lib/index.ts', 'src/engine/client/engine-client.ts'].filter(isListed)).toEqual(
    [],
  );
});

test('it loads the clients of clouds on demand, from files of their own', () => {
  expect(inputs.filter((file) => /node_modules\/(@aws|@smithy|google|ssh2)/.test(file))).toEqual([]);
  expect(inputs.some((file) => file.includes('node_modules/zod/'))).toBe(true);
  const parts = Object.values(metafile.inputs).flatMap(({ imports }) =>
    imports.filter((one) => one.path === './storage.cjs'),
  );
  expect([...new Set(parts.map(({ kind }) => kind))]).toEqual(['dynamic-import']);
});
