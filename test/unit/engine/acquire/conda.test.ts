import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { acquireEngine } from '../../../../src/engine/index.js';
import { sha256 } from '../../../support/engine/acquire/release-site.js';
import { Workspace } from '../../../support/engine/acquire/workspace.js';

const RELEASE = { name: 'vault', version: '1.2.3' } as const;
const PROGRAM = '#!/bin/sh\necho engine\n';
let workspace: Workspace;

beforeEach(async () => {
  workspace = await Workspace.create();
  const artefacts = [{ source: 'conda-forge' as const, build: 'h1_0', sha256: sha256(Buffer.from(PROGRAM)) }];
  await workspace.lock(artefacts);
});
afterEach(() => workspace.remove());

/** Adds a program of this name that installs such a package as micromamba does. */
async function client(name: string, program: string): Promise<void> {
  const made = join(workspace.root, 'program');
  await writeFile(made, program);
  const take = 'while [ "$1" != --prefix ]; do shift; done';
  const install = '/bin/mkdir -p "$2/bin" && /bin/cp';
  const asked = '[ "$CONDA_PKGS_DIRS" ] && for last; do :; done && [ "$last" = vault=1.2.3=h1_0 ]';
  await workspace.program(name, `${take}\n${asked} && ${install} ${made} "$2/bin/vault"`);
}

test.each(['micromamba', 'conda'])(
  '%s installs the build in the lock, of which only the program is kept',
  async (name) => {
    await client(name, PROGRAM);
    const engine = await acquireEngine(RELEASE, workspace.options);
    expect(engine.source).toBe('conda-forge');
    expect(await readFile(engine.path, 'utf8')).toBe(PROGRAM);
  },
);

test('another program than the one in the lock is refused', async () => {
  await client('micromamba', 'something else');
  await expect(acquireEngine(RELEASE, workspace.options)).rejects.toMatchObject({ code: 'QRT-ENGINE-CHECKSUM' });
  expect(await workspace.cached()).toEqual([]);
});

test('the error says what to install, or what the client complained of', async () => {
  const fix = expect.stringContaining('Install micromamba');
  await expect(acquireEngine(RELEASE, workspace.options)).rejects.toMatchObject({ code: 'QRT-ENGINE-OFFLINE', fix });
  await workspace.program('micromamba', 'echo "no such package" >&2; exit 1');
  const message = expect.stringContaining('no such package');
  await expect(acquireEngine(RELEASE, workspace.options)).rejects.toMatchObject({ message, fix });
});
