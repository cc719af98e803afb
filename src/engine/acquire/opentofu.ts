// Downloads, verifies and caches the OpenTofu that runs stacks on a computer without Terraform.
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { privateCaFix, sha256Of } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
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
  /** conda-forge's build, and the SHA-256 of its program. */
  readonly conda: Readonly<Record<string, { readonly build: string; readonly sha256: string }>>;
}

export const OPENTOFU: OpenTofuRelease = {
  version: '1.11.5',
  archives: {
    darwin_arm64: 'ce81702643dcdea497259b4de4639d9ee73746560683b9d2b778aae8f7d62827',
    linux_amd64: '901121681e751574d739de5208cad059eddf9bd739b575745cf9e3c961b28a13',
    linux_arm64: '1b79f8fe3cbf7ac0540507bb6bd0ecab1675c78393bbf492867eaabb79840eec',
  },
  conda: {
    linux_amd64: { build: 'ha770c72_0', sha256: '3134ad6622c0075c5b2a85f1a329b55c843a21c7f7686b5f05aec829e8cf741a' },
  },
};

const RELEASES = 'https://github.com/opentofu/opentofu/releases/download';
const PROGRAM = 'tofu';

type Options = Pick<AcquireOptions, 'env' | 'onProgress' | 'signal'> & {
  /** For example `linux_amd64`. @default that of this host */
  readonly platform?: string;
};
/** Puts the verified program at `target`. @throws SourceUnavailable */
type Source = (release: OpenTofuRelease, target: string, options: Options) => Promise<void>;

/**
 * The path of OpenTofu in the cache. At first use it is downloaded from the vendor, or else from conda-forge.
 *
 * @throws QuorateError `QRT-TERRAFORM` when no source has it, `QRT-ENGINE-CHECKSUM` or `QRT-DISK-FULL`. Nothing is kept.
 */
export async function acquireOpenTofu(options: Options = {}, release = OPENTOFU): Promise<string> {
  const { platform = enginePlatform() } = options;
  const dir = join(dirname(engineCacheDir(options.env)), 'opentofu', `${release.version}-${platform}`);
  const path = join(dir, PROGRAM);
  if (existsSync(path)) return path;
  if (platform === enginePlatform()) assertOpenTofuPinned(release);
  await mkdir(dir, { recursive: true });
  const draft = await mkdtemp(join(dir, '.draft-'));
  try {
    await fromAnySource(release, join(draft, PROGRAM), options);
    await flush(join(draft, PROGRAM));
    await rename(join(draft, PROGRAM), path);
    return path;
  } catch (error) {
    throw orDiskFull(error, dir);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

/** @throws QuorateError `QRT-TERRAFORM` where no download could be verified, which is on Intel Macs */
export function assertOpenTofuPinned({ archives, conda }: OpenTofuRelease = OPENTOFU): void {
  if (enginePlatform() in { ...archives, ...conda }) return;
  throw new QuorateError(
    'QRT-TERRAFORM',
    `neither terraform nor tofu is on PATH, and Quorate has no checksum of OpenTofu for ${enginePlatform()}`,
    'Install one of them, for example with `brew install opentofu`.',
  );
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

const fromConda: Source = async ({ version, conda }, target, options) => {
  const { env = process.env, platform = enginePlatform(), onProgress, signal } = options;
  // Its clients install packages for this host.
  const pinned = platform === enginePlatform() ? conda[platform] : undefined;
  if (!pinned) throw new SourceUnavailable('QRT-ENGINE-NOT-FOUND', `it has no known build for ${platform}`, '');
  const wanted = { name: 'opentofu', version, build: pinned.build, program: PROGRAM };
  await programFromConda({ env, onProgress, signal }, wanted, target);
  requirePinned(`opentofu@${version} from conda-forge`, pinned.sha256, await sha256Of(target));
};

const SOURCES = [
  ['vendor', fromVendor],
  ['conda-forge', fromConda],
] as const;

const fromAnySource: Source = async (release, target, options) => {
  const reasons: string[] = [];
  let fix: string | undefined;
  for (const [source, attempt] of SOURCES) {
    options.onProgress?.({ type: 'trying', source });
    try {
      return await attempt(release, target, options);
    } catch (error) {
      if (!(error instanceof SourceUnavailable)) throw error;
      reasons.push(`${source}: ${error.message}`);
      fix ??= privateCaFix(error);
    }
  }
  throw new QuorateError(
    'QRT-TERRAFORM',
    `OpenTofu ${release.version} cannot be downloaded.\n${reasons.join('\n')}`,
    fix ??
      'Check the network, HTTPS_PROXY and QUORATE_ENGINE_MIRROR, or install OpenTofu (https://opentofu.org/docs/intro/install).',
  );
};

function requirePinned(what: string, pinned: string | undefined, received: string): void {
  if (pinned === received) return;
  throw checksumMismatch(what, pinned ?? 'none', received, 'Nothing was kept. Check the mirror in use.');
}
