import { randomUUID } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Ec2, Ec2Image, Tags } from '../../../cloud-clients/aws/index.js';
import { draftOf, removeAbandonedDrafts, runSteps } from '../../../image/index.js';
import { imageDigestOf } from '../../../schema/index.js';
import { type Ec2Context, removeBuilders, removeBuildersOf, sweepBuilders } from './builder.js';
import { BuilderBake, type Ec2Bake } from './builder-bake.js';
import { available, finishedImage, imageName, madeOnce } from './images.js';
import { IMAGE_TAG } from './tags.js';
import { REAL_TIME, type Time } from './time.js';

/** A baked image: its AMI id, and the ids of its copies by region. */
interface BakedOnEc2 {
  readonly digest: string;
  readonly imageId: string;
  readonly copies: Readonly<Record<string, string>>;
  readonly baked: boolean;
}

/**
 * Bakes the image of these inputs on EC2 unless it exists: starts a builder from Debian's own image, sets it up over
 * SSH, cleans it, stops it, and creates an AMI from it. The builder is always terminated afterwards. If a bake was
 * killed, the next one waits for its pending AMI, or terminates its builder.
 */
export async function bakeOnEc2(bake: Ec2Bake): Promise<BakedOnEc2> {
  const { ec2, images, inputs, signal, progress, time = REAL_TIME } = bake;
  const digest = imageDigestOf(inputs);
  await mkdir(images, { recursive: true });
  await removeAbandonedDrafts(images, async (draft) => {
    await removeBuilders({ ec2, time }, basename(draft), 'perhaps');
  });
  await sweepBuilders({ ec2, time });
  const context = { ec2, time, signal, progress };
  let image = await finishedImage(context, digest);
  const baked = image === undefined;
  if (image) await removeBuildersOf(ec2, digest);
  image ??= await bakeAnew(bake, digest, time);
  const copies = await copyTo(bake.copies, { ...context, image, digest, tags: bake.location.tags });
  return { digest, imageId: image.id, copies, baked };
}

async function bakeAnew(bake: Ec2Bake, digest: string, time: Time): Promise<Ec2Image> {
  const { images, signal, progress } = bake;
  // The name of a draft is also the name of its run, and identifies its process.
  const draft = await draftOf(join(images, digest.slice(-16)));
  const baker = new BuilderBake({ ...bake, time }, digest, draft);
  const room = {
    name: 'free disk space',
    run: async () => void (await mkdir(draft, { recursive: true })),
    undo: () => rm(draft, { recursive: true, force: true }),
  };
  await runSteps([room, ...baker.steps()], signal, progress);
  return baker.image();
}

interface CopyContext extends Ec2Context {
  readonly image: Ec2Image;
  readonly digest: string;
  readonly tags: Tags;
}

/** Copies an image to other regions at the same time, unless it exists or is pending there. Returns ids by region. */
async function copyTo(regions: readonly Ec2[], context: CopyContext): Promise<Record<string, string>> {
  const copied = await Promise.all(
    regions.map(async (there) => [there.region, await copyOne(there, context)] as const),
  );
  return Object.fromEntries(copied);
}

async function copyOne(there: Ec2, { ec2, image, digest, tags, ...rest }: CopyContext): Promise<string> {
  const context = { ...rest, ec2: there };
  const present = await finishedImage(context, digest);
  if (present) return present.id;
  rest.progress(`copy it to ${there.region}`);
  const asked = there.copyImage({
    // The token of an earlier run would return that run's copy, even one that failed or was deleted.
    clientToken: randomUUID(),
    name: imageName(digest),
    sourceImageId: image.id,
    sourceRegion: ec2.region,
    tags: { ...tags, [IMAGE_TAG]: digest, Name: imageName(digest) },
  });
  return (await available(context, await madeOnce(context, digest, asked), digest)).id;
}
