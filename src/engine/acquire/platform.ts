import {
  type Architecture,
  ownArchitecture,
  platformOf,
  QuorateError,
  USUAL_ARCHITECTURE,
} from '../../schema/index.js';

/**
 * Platform of this host as vendors name it, for example `linux_amd64`.
 *
 * @throws QuorateError `QRT-PLATFORM` where engines cannot run.
 */
export function enginePlatform(system: string = process.platform, architecture: string = process.arch): string {
  const own = ownArchitecture(architecture);
  if ((system === 'linux' || system === 'darwin') && own !== null) return `${system}_${own}`;
  throw new QuorateError(
    'QRT-PLATFORM',
    `engines run on Linux and macOS, on amd64 or arm64; this is ${system} on ${architecture}`,
    'Use a Linux machine, a virtual machine or a Linux container.',
  );
}

/** Platform of engines for machines of this architecture; without one, that of this host. */
export function platformFor(architecture: Architecture | undefined): string {
  return architecture === undefined ? enginePlatform() : platformOf(architecture);
}

/** This architecture; without one, that of this host's processor, whatever its operating system. */
export function architectureOr(architecture: Architecture | undefined): Architecture {
  return architecture ?? ownArchitecture() ?? USUAL_ARCHITECTURE;
}
