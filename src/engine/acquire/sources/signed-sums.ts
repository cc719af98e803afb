import { type EngineName, type EngineRelease, isBefore } from '../../../schema/index.js';
import type { Vendor } from '../lock/lock-file.js';
import { type DownloadOptions, downloadBytes, onMirror } from './http.js';
import { requireSignature } from './signature.js';

/** How a vendor names the files of a release. */
interface Publication {
  readonly dir: (version: string) => string;
  readonly sums: (version: string) => string;
  /** Suffix of the signature's file name, after the name of the checksum file. */
  readonly signature: string;
  readonly archive: (version: string, platform: string) => string;
}

/** File names of each vendor. Source of OpenBao's before 2.6: `goreleaser.linux.yaml` at v2.5.5. */
const PUBLICATIONS: Readonly<Record<EngineName, Publication>> = {
  vault: {
    dir: (version) => version,
    sums: (version) => `vault_${version}_SHA256SUMS`,
    signature: '.sig',
    archive: (version, platform) => `vault_${version}_${platform}.zip`,
  },
  openbao: {
    dir: (version) => `v${version}`,
    sums: (version) => (isBefore(version, '2.6', 2) ? 'checksums-linux.txt' : 'checksums.txt'),
    signature: '.gpgsig',
    archive: (version, platform) =>
      isBefore(version, '2.6', 2)
        ? `bao_${version}_${platform.replace('linux', 'Linux').replace('amd64', 'x86_64')}.tar.gz`
        : `openbao_${version}_${platform}.tar.gz`,
  },
};

/** File name of a release's archive. */
export const archiveName = ({ name, version }: EngineRelease, platform: string): string =>
  PUBLICATIONS[name].archive(version, platform);

/** URL of a release's files: on the vendor's site, or on a mirror with the same paths below the engine's name. */
export function releaseUrl(vendor: Vendor, release: EngineRelease, mirror: string | undefined): string {
  const site = onMirror(mirror, release.name) ?? vendor.releases;
  return `${site.replace(/\/+$/, '')}/${PUBLICATIONS[release.name].dir(release.version)}`;
}

/**
 * Downloads the vendor's checksums of a release, by file name, and verifies their signature.
 *
 * @throws SourceUnavailable when they cannot be downloaded, QuorateError `QRT-ENGINE-SIGNATURE` when the signature is
 *   wrong.
 */
export async function signedSums(
  url: string,
  release: EngineRelease,
  vendor: Vendor,
  enginesDir: string,
  options: DownloadOptions,
): Promise<ReadonlyMap<string, string>> {
  const publication = PUBLICATIONS[release.name];
  const name = publication.sums(release.version);
  const sums = await downloadBytes(`${url}/${name}`, options);
  const signature = await downloadBytes(`${url}/${name}${publication.signature}`, options);
  await requireSignature(name, sums, signature, vendor, enginesDir);
  const lines = sums.toString('utf8').split('\n');
  return new Map(lines.flatMap((line) => entryOf(line)));
}

function entryOf(line: string): [string, string][] {
  const match = /^([0-9a-f]{64}) [ *](\S+)$/.exec(line.trim());
  return match?.[1] && match[2] ? [[match[2], match[1]]] : [];
}
