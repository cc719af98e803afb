import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { GoModuleArtefact } from '../../../../src/engine/acquire/lock/lock-file.js';
import { goBuildArguments, goEnvironment } from '../../../../src/engine/acquire/sources/go-module.js';
import { enginePlatform } from '../../../../src/engine/index.js';
import { sha256Of } from '../../../../src/lib/checksum.js';

const run = promisify(execFile);
const MAIN = 'package main\n\nimport "os"\n\nfunc main() { os.Stdout.WriteString("hello\\n") }\n';

/** Writes the recipe of a tiny program, which builds like an engine, but in a second. */
export async function writeRecipe(dir: string): Promise<void> {
  await mkdir(dir, { recursive: true });
  await writeFile(join(dir, 'go.mod'), 'module engine\n\ngo 1.21\n');
  await writeFile(join(dir, 'go.sum'), '');
  await writeFile(join(dir, 'main.go'), MAIN);
}

/** The lock's artefact for that recipe. It is built in another directory, because the checksum must not depend on that. */
export async function lockedRecipe(): Promise<GoModuleArtefact> {
  const { stdout } = await run('go', ['env', 'GOVERSION']);
  const draft = { source: 'go-module', folder: 'hello', toolchain: stdout.trim(), sha256: '0'.repeat(64) } as const;
  const dir = await mkdtemp(join(tmpdir(), 'quorate-recipe-'));
  try {
    await writeRecipe(join(dir, 'elsewhere'));
    const program = join(dir, 'program');
    const env = goEnvironment(draft, enginePlatform(), process.env);
    await run('go', [...goBuildArguments(program)], { cwd: join(dir, 'elsewhere'), env });
    return { ...draft, sha256: await sha256Of(program) };
  } finally {
    await rm(dir, { recursive: true, force: true });
  }
}
