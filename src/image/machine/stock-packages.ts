import { mkdir, rename, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { SshSession } from '../../channel/index.js';
import { openDownload } from '../../engine/index.js';
import { privateCaFix, sha256Of } from '../../lib/index.js';
import { type Architecture, QuorateError, reasonOf, USUAL_ARCHITECTURE, USUAL_DEBIAN } from '../../schema/index.js';
import { BASE_PACKAGES } from './base.js';
import { putOn, type Runner, runOn } from './remote.js';

/** Packages that machines need and the cloud images of Debian 12 lack, with their dependencies: paths in Debian's pool. */
export const CARRIED = {
  amd64: {
    'j/jansson/libjansson4_2.14-2_amd64.deb': '3fc9742f9f1a37bcb9931df6074b4d1483419ef832ad5349f47323e75fc27864',
    'libn/libnftnl/libnftnl11_1.2.4-2_amd64.deb': '9e619e1470a1915264e906020f3bfc046fd8458043b1342686d997b5078213af',
    'n/nftables/libnftables1_1.0.6-2+deb12u2_amd64.deb':
      '3a8223f9bfba99d97bf25296ac83de307ab036e1df63e5965f88809266851947',
    'n/nftables/nftables_1.0.6-2+deb12u2_amd64.deb': '966ff20ce58c17163a771c02ddbca264291408f94c512bd85dd18da0ebdbe88c',
  },
  arm64: {
    'j/jansson/libjansson4_2.14-2_arm64.deb': '49fda2bcfdf6b78098a5cdc9eaee23ef1f3b331559f02f1e32bc26f1fb6b4aec',
    'libn/libnftnl/libnftnl11_1.2.4-2_arm64.deb': 'fd8b6f2ea21d60e25b07dfee8804ece79c2b18309df7773b091a587135565b9f',
    'n/nftables/libnftables1_1.0.6-2+deb12u2_arm64.deb':
      '7470db9de55d13b40bf7d4c928adce4b1e58aada8a22d614907b52a9724906b2',
    'n/nftables/nftables_1.0.6-2+deb12u2_arm64.deb': 'f5906f44fffdb190f84e3fdd6c07cba399205de5173f67e8742876a7865e2fc9',
  },
} as const;

/** The same for Debian 13. */
export const CARRIED_13 = {
  amd64: {
    'j/jansson/libjansson4_2.14-2+b3_amd64.deb': '60707a62fe6c1228c3389b12a13ca4efd76defc5532473e547a29e99cf7d2a6e',
    'libn/libnftnl/libnftnl11_1.2.9-1_amd64.deb': '1b3eae46bfb9c6ab44e404797fb45278045f926d73974a84097ad47a3e27d983',
    'n/nftables/libnftables1_1.1.3-1_amd64.deb': 'c7cbee3dce8452ae5c3c4269f6f52e96b896d36a46ea3c490e0e11e8ff359896',
    'n/nftables/nftables_1.1.3-1_amd64.deb': '2ddfa61baaf3a76e2c499db9e521ba6affb226f85af0b6fef739f346ac5f0c39',
  },
  arm64: {
    'j/jansson/libjansson4_2.14-2+b3_arm64.deb': '7938472b1ddfa8b0c8f58d5f44406ae7a77a342dbb502a02f6bf292b4f853ab0',
    'libn/libnftnl/libnftnl11_1.2.9-1_arm64.deb': '070278465783af9f3c38a9465d3dec8ad51468a87b8c3a52f6451d4e95e08875',
    'n/nftables/libnftables1_1.1.3-1_arm64.deb': '260b0790a8f567ef27d293e15c722d867de113d579c330be17d13354cd61c356',
    'n/nftables/nftables_1.1.3-1_arm64.deb': '6cced5fccfbd80a25dfbd4bd17cc16372d08cb76c9d1159532ba0f668aa77c37',
  },
} as const;

/** Sources of these packages: a mirror drops a version when the next one appears, the archive of a day keeps it. */
const SITES = ['https://deb.debian.org/debian', 'https://snapshot.debian.org/archive/debian/20260923T000000Z'];
const BROUGHT = '/root/quorate-packages';

/** Those of these packages that are not installed there. */
export async function missingPackages(
  session: Runner,
  names: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const script = `
for name in ${names.join(' ')}; do
  [ "$(dpkg-query -W -f='\${db:Status-Status}' "$name" 2>/dev/null)" = installed ] || echo "$name"
done`;
  return (await runOn(session, 'list missing packages', script, signal)).split(/\s+/).filter(Boolean);
}

/**
 * Installs the packages that machines need and the stock image lacks. This host sends them, because a private network
 * may have no way to a mirror; only others are taken from there. Returns the version of every package.
 *
 * @param cache directory of the packages on this host
 * @throws QuorateError `QRT-BAKE-PACKAGES`
 */
export async function installPackages(
  session: SshSession,
  cache: string,
  signal: AbortSignal,
  architecture: Architecture,
): Promise<Record<string, string>> {
  const missing = () => missingPackages(session, BASE_PACKAGES, signal);
  try {
    if ((await missing()).length > 0) {
      await bringPackages(session, cache, signal, architecture);
      const still = await missing();
      if (still.length > 0) await runOn(session, 'install its packages', fromMirror(still), signal);
    }
  } catch (error) {
    signal.throwIfAborted();
    throw new QuorateError(
      'QRT-BAKE-PACKAGES',
      `the builder's AMI lacks packages that a machine needs, and they could not be installed: ${reasonOf(error)}`,
      privateCaFix(error) ??
        'This host fetches them from deb.debian.org, or from the mirror that QUORATE_DEBIAN_MIRROR specifies: check that it reaches one. For other packages, specify a subnet that reaches a mirror: Platform.aws({ builder: { subnetId, securityGroupId } }).',
      { cause: error },
    );
  }
  const listing = await runOn(session, 'list its packages', "dpkg-query -W -f='${Package}\\t${Version}\\n'", signal);
  return Object.fromEntries(
    listing
      .trim()
      .split('\n')
      .map((line) => line.split('\t')),
  );
}

/** Sends a Debian the packages of the packet filter, and installs them. */
export async function bringPackages(
  session: Runner,
  cache: string,
  signal: AbortSignal,
  architecture: Architecture,
): Promise<void> {
  const debian = Number(await runOn(session, 'report its release', '. /etc/os-release\necho "$VERSION_ID"', signal));
  for (const { from, sha256 } of await carriedPackages(cache, signal, architecture, debian)) {
    await putOn(session, { path: `${BROUGHT}/${basename(from)}`, mode: 0o600, sha256, content: { from } }, signal);
  }
  await runOn(session, 'install them', `dpkg --install ${BROUGHT}/*.deb >&2\nrm -r ${BROUGHT}`, signal);
}

function fromMirror(names: readonly string[]): string {
  return `apt-get -qq update >&2
DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends ${names.join(' ')} >&2`;
}

/** A package as a file on this host. */
interface Package {
  readonly from: string;
  readonly sha256: string;
}

/** The packages to send, as files in this directory. Missing ones are downloaded. */
export async function carriedPackages(
  cache: string,
  signal: AbortSignal,
  architecture: Architecture = USUAL_ARCHITECTURE,
  debian: number = USUAL_DEBIAN,
): Promise<readonly Package[]> {
  const files = Object.entries((debian === 13 ? CARRIED_13 : CARRIED)[architecture]).map(async ([path, sha256]) => ({
    from: await carried(path, sha256, cache, signal),
    sha256,
  }));
  return await Promise.all(files);
}

/** One of these packages, downloaded if it is missing. */
async function carried(path: string, sha256: string, cache: string, signal: AbortSignal): Promise<string> {
  const file = join(cache, basename(path));
  if ((await sha256Of(file).catch(() => null)) === sha256) return file;
  await mkdir(cache, { recursive: true });
  const own = process.env['QUORATE_DEBIAN_MIRROR'];
  const failures: unknown[] = [];
  for (const site of own === undefined ? SITES : [own]) {
    const draft = `${file}.draft-${process.pid}`;
    try {
      const body = await openDownload(`${site}/pool/main/${path.replaceAll('+', '%2B')}`, { signal });
      await writeFile(draft, body);
    } catch (error) {
      signal.throwIfAborted();
      failures.push(error);
      continue;
    }
    const found = await sha256Of(draft);
    if (found !== sha256)
      throw new Error(`${site} has another ${basename(path)}: expected ${sha256}, received ${found}`);
    await rename(draft, file);
    return file;
  }
  const fix = 'Check the network and HTTPS_PROXY, or set QUORATE_DEBIAN_MIRROR to a mirror that this host reaches.';
  const cause = failures.find(privateCaFix) ?? failures[0];
  throw new QuorateError('QRT-BAKE-PACKAGES', failures.map(reasonOf).join('; '), privateCaFix(cause) ?? fix, { cause });
}
