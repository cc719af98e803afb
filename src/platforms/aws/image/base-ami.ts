import type { SshSession } from '../../../channel/index.js';
import type { Ec2, Ec2Image } from '../../../cloud-clients/aws/index.js';
import { runOn } from '../../../image/index.js';
import { type Architecture, QuorateError } from '../../../schema/index.js';
import type { BaseAmi } from '../recipe.js';

/** Root device of Debian's AMIs. Machines get a volume of their own size in its place. */
const ROOT_DEVICE = '/dev/xvda';
/** EC2's names of architectures. */
export const ON_EC2: Readonly<Record<Architecture, string>> = { amd64: 'x86_64', arm64: 'arm64' };

/** The AMI in this region. @throws QuorateError `QRT-BASE-IMAGE` when there is none that builders can start from. */
export async function baseAmi(ec2: Ec2, base: BaseAmi, architecture: Architecture): Promise<Ec2Image> {
  if ('id' in base) return await ownAmi(ec2, base.id, architecture);
  const { owner, name } = base;
  const found = await ec2.imageNamed(name, owner);
  if (found?.state === 'available') return found;
  throw new QuorateError(
    'QRT-BASE-IMAGE',
    `the pinned base image ${name} of account ${owner} is not available in ${ec2.region}: expected it to be available, received ${found?.state ?? 'none'}`,
    'Debian withdraws images that are old: run `npx quorate upgrade ENV --base`, which takes the newest.',
  );
}

async function ownAmi(ec2: Ec2, id: string, architecture: Architecture): Promise<Ec2Image> {
  const found = await ec2.image(id);
  if (found?.state !== 'available') {
    throw unfitBase(
      id,
      `expected it to be available in ${ec2.region}, received ${found?.state ?? 'none'}`,
      'Specify an AMI of this region that this account owns or may launch: an AMI has another id in every region.',
    );
  }
  if (found.architecture !== ON_EC2[architecture]) {
    throw unfitBase(
      id,
      `expected the architecture ${ON_EC2[architecture]}, received ${found.architecture}`,
      `Specify an AMI for ${architecture}, or another \`architecture\` in the stack.`,
    );
  }
  if (found.rootDevice !== ROOT_DEVICE) {
    throw unfitBase(
      id,
      `expected the root device ${ROOT_DEVICE}, received ${found.rootDevice}`,
      `Make the AMI from Debian's own, or register its snapshot again: aws ec2 register-image --root-device-name ${ROOT_DEVICE} …`,
    );
  }
  return found;
}

const SYSTEM = 'debian 12 or 13';

/** Checks the system of a builder that was started from an AMI of the user's own. @throws QuorateError `QRT-BASE-IMAGE` */
export async function assertSystem(session: SshSession, id: string, signal: AbortSignal): Promise<void> {
  const found = (
    await runOn(session, 'identify its system', '. /etc/os-release\necho "$ID $VERSION_ID"', signal)
  ).trim();
  if (/^debian 1[23]$/.test(found)) return;
  throw unfitBase(id, `expected the system ${SYSTEM}, received ${found}`, 'Specify an AMI with Debian 12 or 13.');
}

/** An AMI of the user's own from which no image can be baked. */
export function unfitBase(id: string, reason: string, fix: string, cause?: unknown): QuorateError {
  return new QuorateError('QRT-BASE-IMAGE', `no image can be baked from baseImageId ${id}: ${reason}`, fix, { cause });
}
