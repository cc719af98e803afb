// Downloads, verifies and caches the OpenTofu that runs stacks on a computer without Terraform.
import { existsSync, statSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { privateCaFix, sha256Of } from '../../lib/index.js';
import { describeUnsupported, QuorateError } from '../../schema/index.js';
import { engineCacheDir } from './cache/cache-dir.js';
import { flush } from './cache/publish.js';
import { checksumMismatch, orDiskFull, SourceUnavailable } from './failures.js';
import type { AcquireOptions } from './options.js';
import { enginePlatform } from './platform.js';
import { programFromConda } from './sources/conda.js';
import { onMirror } from './sources/http.js';
import { unpackProgram } from './sources/unpack.js';
import { download } from './sources/vendor.js';

/** A release of OpenTofu, with its checksums by platform. */
export interface OpenTofuRelease {
  readonly version: string;
  /** SHA-256 of the vendor's ZIP archive. */
  readonly archives: Readonly<Record<string, string>>;
  /** For hosts that cannot reach the vendor: the newest release of which a build of conda-forge has been verified. */
  readonly fallback: {
    readonly version: string;
    /** The build, and the SHA-256 of its program. */
    readonly conda: Readonly<Record<string, { readonly build: string; readonly sha256: string }>>;
  };
}

/** docs/security.md has the source of the checksums. */
export const OPENTOFU: OpenTofuRelease = {
  version: '1.13.14',
  archives: {
    darwin_amd64: '4946a30438c9c2eddbf5beb29ed7285c57db7082ac496c1afc6d8096b82bde9d',
    darwin_arm64: '26756ddc4f18946ec25ded7173d7c56eb338312dee5797f3f23390d559178cd3',
    linux_amd64: '0d0db2d476be176904cb4f3052560ee9ca2c85cf6c8d707186988ffd4ef18bea',
    linux_arm64: 'fe9bfdd04b2dc8cd54ed840f19a8fb0fdd174f7a16f174a281c03f1bfaeb23f7',
  },
  fallback: {
    version: '1.11.5',
    conda: {
      linux_amd64: { build: 'ha770c72_0', sha256: '3134ad6622c0075c5b2a85f1a329b55c843a21c7f7686b5f05aec829e8cf741a' },
    },
  },
};

/** The release that a host uses. */
export interface OpenTofuInUse {
  readonly version: string;
  /** Only for the fallback: what the user has to be told. */
  readonly warning?: { readonly message: string; readonly fix: string };
}

const RELEASES = 'https://github.com/opentofu/opentofu/releases/download';
const INSTALLATION = 'https://opentofu.org/docs/intro/install';
const REACH_VENDOR = 'Check the network, HTTPS_PROXY and QUORATE_ENGINE_MIRROR';
const PROGRAM = 'tofu';
/** So that not every command waits for a site that it cannot reach. */
const RETRY_AFTER_MS = 86_400_000;

type Options = Pick<AcquireOptions, 'env' | 'onProgress' | 'signal'> & {
  /** For example `linux_amd64`. @default that of this host */
  readonly platform?: string;
};
/** Puts the verified program at `target`. @throws SourceUnavailable */
type Source = (release: OpenTofuRelease, target: string, options: Options) => Promise<void>;

/**
 * The path of OpenTofu in the cache. At first use it is downloaded from the vendor. If that fails, the fallback is taken
 * from conda-forge, and the vendor is tried again after a day. Callers report the warning of {@link openTofuInUse}.
 *
 * @throws QuorateError `QRT-TERRAFORM` when no source has it, `QRT-ENGINE-CHECKSUM` or `QRT-DISK-FULL`. Nothing is kept.
 */
export async function acquireOpenTofu(options: Options = {}, release = OPENTOFU): Promise<string> {
  const { pinned, fallback, failedAttempt } = pathsOf(release, options);
  if (existsSync(pinned)) return pinned;
  const failedAt = statSync(failedAttempt, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (existsSync(fallback) && Math.abs(Date.now() - failedAt) < RETRY_AFTER_MS) return fallback;

  options.onProgress?.({ type: 'trying', source: 'vendor' });
  const ofVendor = await install(fromVendor, release, pinned, options);
  if (ofVendor === null) return pinned;
  options.onProgress?.({ type: 'skipped', source: 'vendor', reason: ofVendor.message });
  const ofConda = existsSync(fallback) ? null : await install(fromConda, release, fallback, options);
  if (ofConda !== null) {
    throw new QuorateError(
      'QRT-TERRAFORM',
      `OpenTofu ${release.version} cannot be downloaded.\nvendor: ${ofVendor.message}\nconda-forge: ${ofConda.message}`,
      privateCaFix(ofVendor) ?? privateCaFix(ofConda) ?? `${REACH_VENDOR}, or install OpenTofu (${INSTALLATION}).`,
    );
  }
  await writeFile(failedAttempt, new Date().toISOString());
  return fallback;
}

/** The release that {@link acquireOpenTofu} has returned; before its first use, the pinned one. Needs no network. */
export function openTofuInUse(options: Options = {}, release = OPENTOFU): OpenTofuInUse {
  const { pinned, fallback, failedAttempt } = pathsOf(release, options);
  if (existsSync(pinned) || !existsSync(fallback) || !existsSync(failedAttempt)) return { version: release.version };
  const { version } = release.fallback;
  const message = `${describeUnsupported('OpenTofu', version)}. It is used because ${release.version} could not be downloaded`;
  const fix = `${REACH_VENDOR}. The download is tried again after a day, or once you delete ${failedAttempt}.`;
  return { version, warning: { message, fix } };
}

function pathsOf({ version, fallback }: OpenTofuRelease, { env, platform = enginePlatform() }: Options) {
  const dirOf = (release: string) => join(dirname(engineCacheDir(env)), 'opentofu', `${release}-${platform}`);
  return {
    pinned: join(dirOf(version), PROGRAM),
    fallback: join(dirOf(fallback.version), PROGRAM),
    failedAttempt: join(dirOf(fallback.version), `instead-of-${version}`),
  };
}

/** Returns why the source cannot deliver, or null once the program is at `path`. */
async function install(
  source: Source,
  release: OpenTofuRelease,
  path: string,
  options: Options,
): Promise<SourceUnavailable | null> {
  const dir = dirname(path);
  await mkdir(dir, { recursive: true });
  const draft = await mkdtemp(join(dir, '.draft-'));
  try {
    await source(release, join(draft, PROGRAM), options);
    await flush(join(draft, PROGRAM));
    await rename(join(draft, PROGRAM), path);
    return null;
  } catch (error) {
    if (error instanceof SourceUnavailable) return error;
    throw orDiskFull(error, dir);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

const fromVendor: Source = async ({ version, archives }, target, given) => {
  const { env = process.env, platform = enginePlatform() } = given;
  const file = `tofu_${version}_${platform}.zip`;
  const site = onMirror(env['QUORATE_ENGINE_MIRROR'], 'opentofu') ?? RELEASES;
  const archive = join(dirname(target), file);
  const received = await download(`${site}/v${version}/${file}`, archive, given);
  requirePinned(file, archives[platform], received);
  await unpackProgram(archive, (name) => name === PROGRAM, target);
};

const fromConda: Source = async ({ fallback: { version, conda } }, target, options) => {
  const { env = process.env, platform = enginePlatform(), onProgress, signal } = options;
  onProgress?.({ type: 'trying', source: 'conda-forge' });
  // Its clients install packages for this host.
  const pinned = platform === enginePlatform() ? conda[platform] : undefined;
  if (!pinned) throw new SourceUnavailable('QRT-ENGINE-NOT-FOUND', `it has no known build for ${platform}`, '');
  const wanted = { name: 'opentofu', version, build: pinned.build, program: PROGRAM };
  await programFromConda({ env, onProgress, signal }, wanted, target);
  requirePinned(`opentofu@${version} from conda-forge`, pinned.sha256, await sha256Of(target));
};

function requirePinned(what: string, pinned: string | undefined, received: string): void {
  if (pinned === received) return;
  throw checksumMismatch(what, pinned ?? 'none', received, 'Nothing was kept. Check the mirror in use.');
}
