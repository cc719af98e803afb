import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { minimalEnvironment, spawnDetached, terminate } from '../../../src/lib/index.js';
import type { DetachedProcess } from '../../../src/lib/spawn-detached.js';

/** A directory that is removed when the test ends. */
export async function temporaryDir(): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'quorate-test-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  return dir;
}

/** Starts `node -e script`, detached, in that directory; the process is ended with the test. */
export async function startScript(dir: string, script: string, overrides: Partial<DetachedProcess> = {}) {
  const spec: DetachedProcess = {
    command: process.execPath,
    args: ['-e', script],
    cwd: dir,
    env: minimalEnvironment(),
    stdoutFile: join(dir, 'out.log'),
    stderrFile: join(dir, 'err.log'),
    pidFile: join(dir, 'child.pid'),
    ...overrides,
  };
  onTestFinished(async () => void (await terminate(spec.pidFile, { graceMs: 0 })));
  return { spec, identity: await spawnDetached(spec) };
}
