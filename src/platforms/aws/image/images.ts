import { awsCodeOf, type Ec2, type Ec2Image } from '../../../cloud-clients/aws/index.js';
import { type WaitOptions, waitUntil } from '../../../lib/index.js';
import { onCode, QuorateError } from '../../../schema/index.js';
import { CONSISTENT, type Ec2Context } from './builder.js';
import { IMAGE_TAG } from './tags.js';

/** Amazon copies the disk, which usually takes minutes, and sometimes an hour. */
const AVAILABLE: WaitOptions = { deadlineMs: 3 * 3_600_000, intervalMs: 2_000, longestMs: 30_000 };

/** The images of this digest, the oldest first: if two were made at the same time, every run takes the same one. */
async function imagesOf(ec2: Ec2, digest: string): Promise<Ec2Image[]> {
  const found = await ec2.imagesTagged({ [IMAGE_TAG]: digest });
  return found.sort((a, b) => a.createdAt.localeCompare(b.createdAt) || a.id.localeCompare(b.id));
}

/** The image of this digest, or undefined. Waits for a pending one, and removes failed ones with their snapshots. */
export async function finishedImage(context: Ec2Context, digest: string): Promise<Ec2Image | undefined> {
  const { ec2, progress } = context;
  for (const image of await imagesOf(ec2, digest)) {
    if (image.state === 'available') return image;
    if (image.state === 'pending') {
      progress(`waiting for ${image.id}, which another run began`);
      const finished = await unlessFailed(available(context, image.id, digest));
      if (finished) return finished;
    }
    await ec2.removeImage(image);
  }
  return undefined;
}

async function unlessFailed(waiting: Promise<Ec2Image>): Promise<Ec2Image | undefined> {
  return await waiting.catch(onCode(undefined, 'QRT-BAKE-IMAGE'));
}

/** Waits until Amazon has finished the image. @throws QuorateError `QRT-BAKE-IMAGE` when it failed or never came. */
export async function available({ ec2, time, signal, progress }: Ec2Context, id: string, digest: string) {
  const began = time.now();
  let reported = 0;
  const ended = await waitUntil(
    async () => {
      const image = (await imagesOf(ec2, digest)).find((one) => one.id === id);
      const minutes = Math.floor((time.now() - began) / 60_000);
      if (minutes >= reported + 5) {
        reported = minutes;
        progress(`${id} is ${image?.state ?? 'not listed'} after ${minutes} minutes`);
      }
      return image?.state === 'available' || image?.state === 'failed' ? image : undefined;
    },
    { ...AVAILABLE, time, signal },
  );
  if (ended?.state === 'available') return ended;
  throw new QuorateError(
    'QRT-BAKE-IMAGE',
    `the image ${id} did not become available in ${ec2.region}: ${ended?.reason ?? 'it is still pending after three hours'}`,
    'Run the command again: it waits for a pending image, and rebuilds a failed one.',
  );
}

/** Name of an image. Names are unique: a repeated request finds the first image. */
export function imageName(digest: string): string {
  return `quorate-${digest.slice('sha256:'.length, 'sha256:'.length + 40)}`;
}

/**
 * Id of the image that a request makes. After a lost reply, or when another run was faster, EC2 refuses the request
 * because the name is taken: then the first image is found by that name.
 */
export async function madeOnce(
  { ec2, time, signal }: Ec2Context,
  digest: string,
  asked: Promise<string>,
): Promise<string> {
  try {
    return await asked;
  } catch (error) {
    if (awsCodeOf(error) !== 'InvalidAMIName.Duplicate') throw error;
    const made = await waitUntil(() => ec2.imageNamed(imageName(digest), 'self'), { ...CONSISTENT, time, signal });
    if (made?.tags[IMAGE_TAG] === digest) return made.id;
    throw error;
  }
}

/** Id of the image of this digest that machines can be started from; null when there is none. */
export async function findOnEc2(ec2: Ec2, digest: string): Promise<string | null> {
  return (await imagesOf(ec2, digest)).find(({ state }) => state === 'available')?.id ?? null;
}

/** EC2 refuses a time that is past, and rounds to whole minutes. */
const FORTHCOMING_MS = 120_000;

/** Number of images before the newest one that are kept for a rollback. */
const KEPT_BEFORE = 1;

/** Deletes the snapshots of removed images: Amazon refuses that as long as a snapshot counts as in use. */
async function deleteLeftovers(ec2: Ec2): Promise<void> {
  const images = await ec2.imagesTagged({ [IMAGE_TAG]: '*' });
  // A pending image does not list its snapshots yet.
  if (images.some(({ state }) => state === 'pending')) return;
  const used = new Set(images.flatMap(({ snapshotIds }) => snapshotIds));
  for (const id of await ec2.snapshotsTagged({ [IMAGE_TAG]: '*' })) if (!used.has(id)) await ec2.deleteSnapshot(id);
}

export interface Retired {
  /** EC2 does not list these any more, but they can still be started by id. */
  readonly deprecated: readonly string[];
  readonly removed: readonly string[];
}

/**
 * Removes images that are not needed: no instance of the region runs them, `needed` does not name them, and they are
 * neither the newest nor the one before. Deprecates the remaining ones, except the newest.
 *
 * @param needed digests that are still needed, in any region
 */
export async function retireImages(ec2: Ec2, needed: ReadonlySet<string>, now: number): Promise<Retired> {
  const images = (await ec2.imagesTagged({ [IMAGE_TAG]: '*' }))
    .filter(({ state }) => state === 'available')
    .sort((a, b) => b.createdAt.localeCompare(a.createdAt) || b.id.localeCompare(a.id));
  const running = new Set(
    (await ec2.instancesTagged({ [IMAGE_TAG]: '*' }))
      .filter(({ state }) => state !== 'terminated')
      .map(({ imageId }) => imageId),
  );
  const digestOf = ({ tags }: Ec2Image) => tags[IMAGE_TAG] ?? '';
  const newest = [...new Set(images.map(digestOf))].slice(0, 1 + KEPT_BEFORE);
  const isKept = (image: Ec2Image) =>
    running.has(image.id) || needed.has(digestOf(image)) || newest.includes(digestOf(image));
  const [old, kept] = [images.filter((image) => !isKept(image)), images.filter(isKept)];
  const deprecated = kept.filter((image) => digestOf(image) !== newest[0]);
  for (const { id } of deprecated) await ec2.deprecateImage(id, new Date(now + FORTHCOMING_MS));
  for (const image of old) await ec2.removeImage(image);
  await deleteLeftovers(ec2);
  return { deprecated: deprecated.map(({ id }) => id), removed: old.map(({ id }) => id) };
}
