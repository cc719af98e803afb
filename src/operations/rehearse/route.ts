import { execFile } from 'node:child_process';
import { realpath } from 'node:fs/promises';
import { promisify } from 'node:util';
import semver from 'semver';
import { type AcquireOptions, acquireReleased, isUndelivered, releaseName } from '../../engine/index.js';
import type { Program } from '../../sandbox/index.js';
import { type EngineRelease, QuorateError, stopsBetween } from '../../schema/index.js';
import { refusal } from './input-files.js';

/** The last release that does not record its version. */
const LAST_UNRECORDED: EngineRelease = { name: 'vault', version: '1.8.12' };

/** The release to take for a snapshot that names none: the oldest of such programs that was given, else the last one. */
export function unrecordedRelease(given: readonly Program[]): EngineRelease {
  const old = given.map(({ release }) => release).filter(({ version }) => semver.lt(version, '1.9.0'));
  return old.toSorted((a, b) => semver.compare(a.version, b.version))[0] ?? LAST_UNRECORDED;
}

/**
 * The releases to run one at a time, beginning with the current one. Vault 2 follows 1.21, so that is passed.
 *
 * @param via releases to pass instead of those that are known here
 * @throws QuorateError `QRT-REHEARSE` when one of the moves leads back
 */
export function routeOf(from: EngineRelease, to: EngineRelease, via: readonly EngineRelease[]): EngineRelease[] {
  const all = [from, ...(via.length > 0 ? via : stopsBetween(from, to)), to];
  const route = all.filter((one, index) => index === 0 || releaseName(one) !== releaseName(all[index - 1] ?? one));
  for (const [index, next] of route.slice(1).entries()) {
    const last = route[index] ?? next;
    if (last.name === next.name ? semver.lt(last.version, next.version) : next.name === 'openbao') continue;
    throw refusal(
      `${releaseName(last)} to ${releaseName(next)} is not an upgrade: ${last.name === next.name ? 'older releases do not read the data of newer ones' : 'Vault cannot read what OpenBao writes'}`,
      `This cluster runs ${releaseName(from)}. Specify a later release with --to.`,
    );
  }
  return route;
}

/** Asks a program of the user's which release it is. @throws QuorateError `QRT-REHEARSE` */
export async function programAt(file: string): Promise<Program> {
  const asked = async () => {
    const path = await realpath(file);
    return { path, ...(await promisify(execFile)(path, ['version'], { timeout: 60_000, env: {} })) };
  };
  const { path, stdout } = await asked().catch(() => ({ path: file, stdout: '' }));
  const [, name, version] = /^(Vault|OpenBao) v(\d+\.\d+\.\d+)/.exec(stdout) ?? [];
  if (version !== undefined) return { release: { name: name === 'Vault' ? 'vault' : 'openbao', version }, path };
  throw refusal(
    `\`${file} version\` does not answer as Vault or OpenBao does`,
    'Give --program the path of an executable vault or bao.',
  );
}

/**
 * The program of a release: one that the user gave, else the vendor's own, because it sees the cluster's data.
 *
 * @throws QuorateError `QRT-ENGINE-OFFLINE`, or another error of {@link acquireReleased}
 */
export async function programOf(
  release: EngineRelease,
  given: readonly Program[],
  options: Omit<AcquireOptions, 'policy'>,
): Promise<Program> {
  const own = given.find((program) => releaseName(program.release) === releaseName(release));
  if (own) return own;
  const { path } = await acquireReleased(release, options).catch((cause: unknown) => {
    if (!(cause instanceof QuorateError) || !(isUndelivered(cause) || cause.code === 'QRT-ENGINE-UNKNOWN')) throw cause;
    throw new QuorateError(
      cause.code,
      `the vendor's binary of ${releaseName(release)} is not available: ${cause.message}`,
      `${cause.code === 'QRT-ENGINE-OFFLINE' ? 'Check the network and HTTPS_PROXY, or set QUORATE_ENGINE_MIRROR.' : cause.fix} Or give a binary of that release, such as the one on your servers, with --program FILE.`,
      { cause },
    );
  });
  return { release, path };
}
