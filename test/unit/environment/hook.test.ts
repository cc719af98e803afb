import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { hookRunner } from '../../../src/environment/hook.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

async function run(script: string, timeout = 30, signal = new AbortController().signal) {
  const dir = await temporaryDir();
  const lines: string[] = [];
  const progress = (line: string) => void lines.push(line);
  const hook = { command: ['sh', '-c', script], timeout };
  const finding = await hookRunner(dir)(hook, { QUORATE_VERSION: '1.21.1' }, { signal, progress });
  return { dir, finding, lines };
}

test('a hook agrees by exiting with 0, and its output is shown', async () => {
  const { finding, lines } = await run('echo checking $QUORATE_VERSION');
  expect(finding).toBeNull();
  await vi.waitFor(() => expect(lines).toEqual(['hook: checking 1.21.1']), { timeout: 60_000 });
});

test.each([
  ['exit 3', 'it exited with 3'],
  ['kill -9 $$', 'it was killed by SIGKILL'],
])('a hook that runs "%s" refuses and says why', async (script, finding) => {
  expect((await run(script)).finding).toBe(finding);
});

test('a hook whose program is missing refuses', async () => {
  const progress = () => undefined;
  const run = hookRunner(await temporaryDir());
  const { signal } = new AbortController();
  expect(await run({ command: ['./not-there'], timeout: 5 }, {}, { signal, progress })).toMatch(
    /^it could not be started: .*ENOENT/,
  );
});

test('a hook gets only the variables that programs need, and runs in the directory of the project', async () => {
  vi.stubEnv('VAULT_TOKEN', 'a-secret');
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'a-secret');
  const { dir } = await run('env > seen');
  const seen = await readFile(join(dir, 'seen'), 'utf8');
  expect(seen).not.toContain('a-secret');
  const names = seen.split('\n').flatMap((line) => /^(\w+)=/.exec(line)?.[1] ?? []);
  expect(names.filter((name) => /TOKEN|SECRET|KEY|TF_/.test(name))).toEqual([]);
  expect(names).toContain('QUORATE_VERSION');
  expect(names).toContain('PATH');
  vi.unstubAllEnvs();
});

test('after its timeout a hook is ended with all its child processes', async () => {
  const { dir, finding } = await run('(sleep 20; touch survived) & echo $! > child; wait', 1);
  expect(finding).toBe('it did not finish within 1 s');
  const child = Number(await readFile(join(dir, 'child'), 'utf8'));
  await vi.waitFor(() => expect(() => process.kill(child, 0)).toThrow('ESRCH'), { timeout: 60_000 });
  expect(existsSync(join(dir, 'survived'))).toBe(false);
});

test('a hook ends when the operation is aborted', async () => {
  const abort = new AbortController();
  const running = run('sleep 20', 30, abort.signal);
  setTimeout(() => abort.abort(), 200);
  expect((await running).finding).toBe('it was killed by SIGTERM');
});
