import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { uptime } from 'node:os';
import { join } from 'node:path';
import { type ImageManifest, IN_CONTAINER, REBOOT_REQUIRED, type SystemState } from '../protocol/index.js';

const DPKG = '/var/lib/dpkg/info';
const RPM = '/var/lib/rpm/rpmdb.sqlite';

/** Returns a function that reads the state of the operating system below `root`. */
export function systemReader(
  { form, updated }: Pick<ImageManifest, 'form' | 'updated'>,
  root = '/',
): () => SystemState {
  const stat = (path: string) => orNull(() => statSync(join(root, path)));
  const filesIn = (dir: string, pattern: RegExp) =>
    (orNull(() => readdirSync(join(root, dir))) ?? []).flatMap((name) =>
      pattern.test(name) ? (stat(join(dir, name)) ?? []) : [],
    );
  let known = { changed: Number.NaN, newest: 0 };
  /** dpkg keeps the time at which a package was built on its list of checksums. */
  const newestPackage = () => {
    const changed = stat(DPKG)?.mtimeMs;
    if (changed === undefined) return stat(RPM)?.mtimeMs ?? 0;
    if (changed !== known.changed)
      known = { changed, newest: Math.max(0, ...filesIn(DPKG, /\.md5sums$/).map(({ mtimeMs }) => mtimeMs)) };
    return known.newest;
  };
  const hasNewKernel = () =>
    !existsSync(join(root, IN_CONTAINER)) &&
    filesIn('/boot', /^vmlinuz-/).some(({ ctimeMs }) => ctimeMs > Date.now() - uptime() * 1_000);
  return () => {
    const release = orNull(() => readFileSync(join(root, '/etc/os-release'), 'utf8')) ?? '';
    const field = (name: string) => new RegExp(`^${name}=["']?([\\w.-]+)`, 'm').exec(release)?.[1] ?? '';
    // All files of a container's image have the same, fixed time.
    const newest = form === 'machine' ? 0 : newestPackage();
    return {
      name: `${field('ID') || 'linux'} ${field('VERSION_ID')}`.trim(),
      runtime: process.versions.node,
      packages_of: newest > 0 ? new Date(newest).toISOString().slice(0, 10) : (updated ?? null),
      reboot_pending: existsSync(join(root, REBOOT_REQUIRED)) || hasNewKernel(),
    };
  };
}

/** A hardened server may hide any of these files from the agent. */
function orNull<T>(read: () => T): T | null {
  try {
    return read();
  } catch {
    return null;
  }
}
