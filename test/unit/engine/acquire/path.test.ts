import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { acquireEngine, enginePlatform, isProgramLocked } from '../../../../src/engine/index.js';
import { sha256 } from '../../../support/engine/acquire/release-site.js';
import { Workspace } from '../../../support/engine/acquire/workspace.js';

const RELEASE = { name: 'vault', version: '1.2.3' } as const;
let workspace: Workspace;

beforeEach(async () => {
  workspace = await Workspace.create();
});

afterEach(() => workspace.remove());

const lockProgram = (engine_sha256: string) =>
  workspace.lock([{ source: 'vendor', file: 'vault.zip', sha256: 'c'.repeat(64), engine_sha256 }]);

test('a program on PATH is copied into the cache if its checksum is in the lock', async () => {
  const program = await workspace.program('vault', 'echo engine');
  const content = await readFile(program);
  await lockProgram(sha256(content));
  const engine = await acquireEngine(RELEASE, { ...workspace.options, policy: 'vendor' });
  await writeFile(program, 'replaced');
  expect(engine.path.startsWith(workspace.cacheDir)).toBe(true);
  expect(await readFile(engine.path)).toEqual(content);
  expect(workspace.events.at(-1)).toEqual({ type: 'ready', path: engine.path, source: 'path' });
});

test('a program on PATH is not used if its checksum is not in the lock, and the error names its path', async () => {
  const program = await workspace.program('vault', 'echo engine');
  await lockProgram('d'.repeat(64));
  await expect(acquireEngine(RELEASE, workspace.options)).rejects.toMatchObject({
    code: 'QRT-ENGINE-OFFLINE',
    message: expect.stringContaining(`${program} is not the one in the lock`),
  });
  expect(await workspace.cached()).toEqual([]);
});

test.each([
  ['does not know the release', null, false],
  ['has that checksum for a third-party build', 'conda-forge', false],
  ["has that checksum for the vendor's binary", 'vendor', true],
] as const)("a binary's checksum in the project's lock, when the package %s", async (_, source, admitted) => {
  const sum = sha256(await readFile(await workspace.program('vault', 'echo engine')));
  const edited = { source: 'vendor', file: 'vault.zip', sha256: 'c'.repeat(64), engine_sha256: sum } as const;
  await workspace.lock(source === null ? [] : [source === 'vendor' ? edited : { source, build: 'b', sha256: sum }]);
  const engines = [{ ...RELEASE, platform: enginePlatform(), artefacts: [edited] }];
  await writeFile(join(workspace.root, 'quorate.lock.json'), JSON.stringify({ schema: 1, engines }));
  const options = { ...workspace.options, policy: 'vendor', projectDir: workspace.root } as const;

  const result = await acquireEngine(RELEASE, options).then((engine) => engine.sha256, String);
  expect(result).toContain(admitted ? sum : 'a vault on PATH cannot be verified');
  expect(await workspace.cached()).toHaveLength(Number(admitted));
  // Otherwise `engine import` requires --checksum.
  expect(isProgramLocked(`vault-1.2.3-${enginePlatform()}-vendor`, options)).toBe(admitted);
});
