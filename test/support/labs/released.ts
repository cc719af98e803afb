import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));

/** Whether this checkout has the release in its history; a shallow clone has not. */
export async function hasRelease(commit: string): Promise<boolean> {
  const { exitCode } = await execa('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: CHECKOUT, reject: false });
  return exitCode === 0;
}

/** Directory with the released sources and the dependencies of their own lock file; made once for a checkout. */
export async function releasedCheckout(commit: string): Promise<string> {
  const dir = path.join(CHECKOUT, 'node_modules', '.cache', `released-${commit}`);
  if (existsSync(dir)) return dir;
  const draft = `${dir}.${process.pid}`;
  mkdirSync(draft, { recursive: true });
  try {
    const archive = path.join(draft, 'sources.tar');
    await execa('git', ['archive', '--output', archive, commit], { cwd: CHECKOUT });
    await execa('tar', ['-xf', archive, '-C', draft]);
    rmSync(archive);
    const lockOf = (checkout: string) => readFileSync(path.join(checkout, 'package-lock.json'), 'utf8');
    if (lockOf(draft) === lockOf(CHECKOUT)) {
      symlinkSync(path.join(CHECKOUT, 'node_modules'), path.join(draft, 'node_modules'));
    } else {
      await execa('npm', ['ci', '--no-audit', '--no-fund', '--prefer-offline'], { cwd: draft });
      // Later releases install it at its first use, and a lab does not have the user's registry settings.
      await execa(path.join(draft, 'node_modules/.bin/cdktf'), ['--version'], { cwd: draft });
    }
    // Another suite may have made it meanwhile.
    if (!existsSync(dir)) renameSync(draft, dir);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return dir;
}

/** The same directory with its bundles, from which the package can be installed. */
export async function builtRelease(commit: string): Promise<string> {
  const dir = await releasedCheckout(commit);
  await execa(process.execPath, ['scripts/bundle.mjs'], { cwd: dir });
  return dir;
}
