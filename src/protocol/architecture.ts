import * as z from 'zod';

/** Processor architectures of machines, as Debian and the engines' vendors name them. */
export const architecture = z.enum(['amd64', 'arm64']);
export type Architecture = z.infer<typeof architecture>;

/** Architecture of images that name none. */
export const USUAL_ARCHITECTURE: Architecture = 'amd64';

/** Architecture of this host; null for one that no engine runs on. */
export function ownArchitecture(name: string = process.arch): Architecture | null {
  if (name === 'x64') return 'amd64';
  return name === 'arm64' ? name : null;
}

/** The platform of engines for this architecture, as their vendors name it. */
export const platformOf = (of: Architecture): string => `linux_${of}`;

/** The architecture in the name of such a platform. */
export const architectureIn = (platform: string): string => platform.replace('linux_', '');
