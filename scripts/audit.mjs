// `npm run audit`: asks the registry for known vulnerabilities in every lock file. Without an answer, it fails.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root, run } from './setup/child.mjs';

const tools = readdirSync(join(root, 'tools')).map((name) => join('tools', name));

for (const dir of ['.', ...tools]) {
  const lockFile = join(dir, 'package-lock.json');
  if (!existsSync(join(root, lockFile))) continue;
  process.stdout.write(`== ${lockFile}\n`);
  // The project's development dependencies are bundled and shipped. The tools are not.
  const level = dir === '.' ? 'low' : 'high';
  const options = ['--package-lock-only', '--include=dev', `--audit-level=${level}`];
  if ((await run('npm', ['audit', '--prefix', join(root, dir), ...options])) !== 0) process.exitCode = 1;
}
