import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { GoModuleArtefact } from '../../../../src/engine/acquire/lock/lock-file.js';
import { acquireEngine } from '../../../../src/engine/index.js';
import { identityOf } from '../../../../src/lib/index.js';
import { HAS_GO } from '../../../support/agent/go.js';
import { lockedRecipe, writeRecipe } from '../../../support/engine/acquire/recipe.js';
import { Workspace } from '../../../support/engine/acquire/workspace.js';
import { until } from '../../../support/until.js';

const RELEASE = { name: 'vault', version: '1.2.3' } as const;
const CALLER = fileURLToPath(new URL('../../../support/engine/acquire/caller.ts', import.meta.url));
let recipe: GoModuleArtefact;
let workspace: Workspace;

describe.runIf(HAS_GO)('a build with Go', () => {
  beforeAll(async () => {
    recipe = await lockedRecipe();
  }, 120_000);

  beforeEach(async () => {
    workspace = await Workspace.create();
    await workspace.lock([recipe]);
    await writeRecipe(join(workspace.enginesDir, 'hello'));
  });

  afterEach(() => workspace.remove());

  /** Starts another process that acquires the same engine. */
  const otherProcess = () =>
    spawn(process.execPath, ['--import', 'tsx', CALLER, workspace.enginesDir, workspace.cacheDir, workspace.binDir], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });

  test('when a process is killed during its build, the next one takes over its turn, ends the build and removes the draft', async () => {
    await workspace.program('go', `echo $$ > ${workspace.root}/pid\nexec /bin/sleep 600`);
    const killed = otherProcess();
    const buildPid = await until('the other process builds', async () => {
      const text = await readFile(join(workspace.root, 'pid'), 'utf8').catch(() => '');
      const drafts = (await workspace.cached()).filter((name) => name.startsWith('.draft-'));
      return text.endsWith('\n') && drafts.length === 1 ? Number(text) : { not: [text, drafts] };
    });
    killed.kill('SIGKILL');
    await once(killed, 'exit');
    await workspace.countedGo();
    const engine = await acquireEngine(RELEASE, workspace.options);
    expect(engine.sha256).toBe(recipe.sha256);
    expect(await identityOf(buildPid)).toBeNull();
    expect(await workspace.cached()).toEqual([expect.stringMatching(/^vault-1\.2\.3-.*-go-module$/)]);
  }, 60_000);

  test('concurrent processes share one build', async () => {
    await workspace.countedGo();
    const others = [otherProcess(), otherProcess()];
    const [engine, ...outputs] = await Promise.all([
      acquireEngine(RELEASE, workspace.options),
      ...others.map(async ({ stdout }) =>
        Buffer.concat(await stdout.toArray())
          .toString()
          .trim(),
      ),
    ]);
    expect(outputs).toEqual([engine.path, engine.path]);
    expect(await readFile(join(workspace.root, 'builds'), 'utf8')).toBe('build\n');
  }, 60_000);
});
