import { BASE_PACKAGES, CARRIED, CARRIED_13 } from '../../image/index.js';
import { type Architecture, type BaseSystem, digestOf, USUAL_DEBIAN } from '../../schema/index.js';
import { AMAZON_SET_UP } from './image/amazon-machine.js';

/** Debian's AMI that builders start from. Its name stands for the same contents in every region, but its id differs. */
interface DebianAmi {
  /** Account that published it. */
  readonly owner: string;
  readonly name: string;
}

/** An AMI of the user's own. The contents of an AMI never change. */
interface OwnAmi {
  readonly id: string;
}

export type BaseAmi = DebianAmi | OwnAmi;

/** As the Debian project publishes it: Debian 12 of 23 September 2026, or a pattern for the newest of a release. */
export function debianAmi(architecture: Architecture, { debian, updated }: BaseSystem = {}): DebianAmi {
  const release = debian ?? USUAL_DEBIAN;
  const build = release === USUAL_DEBIAN && !updated ? '20260923-2610' : '2*';
  return { owner: '136693071363', name: `debian-${release}-${architecture}-${build}` };
}

/** The AMI with this id; without an id, Debian's. */
export function baseOf(
  baseImageId: string | null | undefined,
  architecture: Architecture,
  system?: BaseSystem,
): BaseAmi {
  return baseImageId ? { id: baseImageId } : debianAmi(architecture, system);
}

/** Digest of what images on EC2 are made from; part of each image's own digest. */
export function amiRecipe(baseImageId: string | null | undefined, architecture: Architecture): string {
  return digestOf({
    base: baseOf(baseImageId, architecture),
    packages: BASE_PACKAGES,
    carried: CARRIED[architecture],
    carried13: CARRIED_13[architecture],
    setUp: AMAZON_SET_UP,
  });
}
