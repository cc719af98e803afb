import { rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { SourceUnavailable } from '../failures.js';
import type { CondaArtefact } from '../lock/lock-file.js';
import { programName } from '../release.js';
import { findPrograms } from './find-program.js';
import { runPackageClient } from './package-client.js';
import type { Fetch, SourceContext } from './source.js';

/** Programs that install packages of conda-forge and take the same options, the quickest first. */
const CLIENTS = ['micromamba', 'mamba', 'conda'] as const;
const FIX = 'Install micromamba, and let it reach conda-forge or a mirror, or reach the vendor’s release.';

/**
 * Takes a program that conda-forge has built from the vendor's sources, for labs and tests. It must match the lock's
 * checksum. Nothing else of the package is kept.
 */
export const fromConda: Fetch<CondaArtefact> = (context, { build }, draft) => {
  const { name, version } = context.entry;
  return programFromConda(context, { name, version, build, program: programName(name) }, draft.program);
};

/** Installs a package beside `target`, and keeps only its program there. The caller verifies it. */
export async function programFromConda(
  { env, onProgress, signal }: Pick<SourceContext, 'env' | 'onProgress' | 'signal'>,
  { name, version, build, program }: Readonly<Record<'name' | 'version' | 'build' | 'program', string>>,
  target: string,
): Promise<void> {
  const found = await Promise.all(CLIENTS.map((client) => findPrograms(client, env)));
  const path = found.flat()[0];
  if (path === undefined) {
    throw new SourceUnavailable('QRT-ENGINE-OFFLINE', `there is no ${CLIENTS.join(', ')} on PATH`, FIX);
  }
  const dir = join(dirname(target), 'conda');
  const client = { path, name: basename(path), fix: FIX };
  onProgress?.({ type: 'fetching', what: `${name}@${version} with ${client.name}` });
  const own = { ...env, CONDA_PKGS_DIRS: join(dir, 'packages'), CONDA_REGISTER_ENVS: 'false' };
  const what = `${name}=${version}=${build}`;
  const prefix = join(dir, 'installed');
  const from = ['--override-channels', '--channel', 'conda-forge', '--no-deps'];
  const options = ['--yes', '--quiet', ...from, '--prefix', prefix];
  await runPackageClient({ env: own, signal }, client, what, ['create', ...options, what]);
  await rename(join(prefix, 'bin', program), target);
  await rm(dir, { recursive: true });
}
