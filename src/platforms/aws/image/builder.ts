import type { Duplex } from 'node:stream';
import { awsCodeOf, type Ec2, type Ec2Image, type Ec2Instance, type Tags } from '../../../cloud-clients/aws/index.js';
import { hexSha256, type WaitOptions, waitUntil } from '../../../lib/index.js';
import { QuorateError } from '../../../schema/index.js';
import { BUILDER_TAG, builderTags, isExpired, RUN_TAG } from './tags.js';
import type { Time } from './time.js';

/** Where builders run. */
export interface BuilderLocation {
  /** Undefined: the default network of the account. */
  readonly subnetId: string | undefined;
  /** They have to allow the deploying host on port 22; empty: the network's default. */
  readonly securityGroupIds: readonly string[];
  readonly instanceType: string;
  /** Whether the deploying host reaches it at a public address. */
  readonly publicAddress: boolean;
  /** Connects to port 22 of an address; undefined: directly over the network. */
  readonly dial?: ((address: string) => Promise<Duplex>) | undefined;
  /** Further tags for builders and images: an account may refuse resources without its own tags. */
  readonly tags: Tags;
}

export interface Ec2Context {
  readonly ec2: Ec2;
  readonly time: Time;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

export interface BuilderSpec extends Ec2Context {
  readonly digest: string;
  /** Unique name of this bake. */
  readonly run: string;
  readonly location: BuilderLocation;
  readonly base: Ec2Image;
  readonly userData: string;
  /** Returns the image once another run has made it. */
  readonly elsewhere: () => Promise<Ec2Image | undefined>;
}

/** In GiB, unless the base is larger. The image is copied to machines, whose volumes are larger. */
const ROOT_SIZE = 8;
const ALIVE = ['pending', 'running', 'stopping', 'stopped'];
/** EC2 may take this long to list what was just created. */
export const CONSISTENT: WaitOptions = { deadlineMs: 60_000, intervalMs: 500, longestMs: 5_000 };
const CAPACITY: WaitOptions = { deadlineMs: 150_000, intervalMs: 30_000, longestMs: 60_000 };
const TERMINATED: WaitOptions = { deadlineMs: 10 * 60_000, intervalMs: 1_000, longestMs: 10_000 };
const OTHER_RUN: WaitOptions = { deadlineMs: 2 * 3_600_000, intervalMs: 1_000, longestMs: 15_000 };
const NO_CAPACITY = ['InsufficientInstanceCapacity', 'InsufficientHostCapacity'];

/**
 * Starts the only builder for this image. Runs that bake the same digest at the same time send the same client token,
 * and EC2 gives the builder to one of them. The others wait for its image, and start a builder if it ends without one.
 */
export async function startBuilder(request: BuilderSpec): Promise<Ec2Instance | Ec2Image> {
  for (let generation = 0; ; generation += 1) {
    const started = await launch(request, generation);
    if (started !== 'taken') return started;
    const image = await othersImage(request);
    if (image) return image;
  }
}

/** Terminates the builders of a run, and waits until EC2 reports them as terminated. */
export async function removeBuilders(
  { ec2, time }: Pick<BuilderSpec, 'ec2' | 'time'>,
  run: string,
  launched: 'for sure' | 'perhaps',
): Promise<void> {
  const signal = new AbortController().signal;
  const find = async () => await ec2.instancesTagged({ [RUN_TAG]: run });
  // The reply to a launch may have been lost, and EC2 may not list the instance yet.
  const seen = launched === 'for sure' ? CONSISTENT : { ...CONSISTENT, deadlineMs: 15_000 };
  await waitUntil(async () => ((await find()).length > 0 ? true : undefined), { ...seen, time, signal });
  await waitUntil(
    async () => {
      const alive = (await find()).filter(({ state }) => state !== 'terminated');
      for (const { id, state } of alive) if (state !== 'shutting-down') await ec2.terminate(id);
      return alive.length === 0 ? true : undefined;
    },
    { ...TERMINATED, time, signal },
  );
}

/** Terminates the builders of any image whose lease has expired. Returns their ids. */
export async function sweepBuilders({ ec2, time }: Pick<BuilderSpec, 'ec2' | 'time'>): Promise<string[]> {
  const builders = await ec2.instancesTagged({ [BUILDER_TAG]: '*' });
  const abandoned = builders.filter(({ state, tags }) => ALIVE.includes(state) && isExpired(tags, time.now()));
  for (const { id } of abandoned) await ec2.terminate(id);
  return abandoned.map(({ id }) => id);
}

/** Terminates the builders of an image that exists: no run needs them any more. */
export async function removeBuildersOf(ec2: Ec2, digest: string): Promise<void> {
  const builders = await ec2.instancesTagged({ [BUILDER_TAG]: digest });
  for (const { id } of builders.filter(({ state }) => ALIVE.includes(state))) await ec2.terminate(id);
}

async function launch(params: BuilderSpec, generation: number): Promise<Ec2Instance | 'taken'> {
  const { ec2, time, signal, digest, run, location, base, progress } = params;
  const request = {
    ...location,
    clientToken: hexSha256(`${digest} ${base.id} ${generation}`),
    imageId: base.id,
    rootDevice: base.rootDevice,
    rootSize: Math.max(ROOT_SIZE, base.rootSize),
    userData: params.userData,
    tags: { ...location.tags, ...builderTags(digest, run, time.now()) },
  };
  let refusal: unknown;
  const started = await waitUntil(
    async () => {
      try {
        const instance = await ec2.launch(request);
        return ALIVE.includes(instance.state) ? instance : ('taken' as const);
      } catch (error) {
        const code = awsCodeOf(error);
        if (code === 'IdempotentParameterMismatch') return 'taken' as const;
        if (!NO_CAPACITY.includes(code ?? '')) throw error;
        refusal = error;
        progress('no capacity for a builder: waiting');
        return undefined;
      }
    },
    { ...CAPACITY, time, signal },
  );
  if (started === undefined) throw refusal;
  return started;
}

/** Waits for the run that has the builder. Returns its image, or undefined when no builder for this image is left. */
async function othersImage(request: BuilderSpec): Promise<Ec2Image | undefined> {
  const { ec2, time, signal, digest, elsewhere, progress } = request;
  const builders = async () => await ec2.instancesTagged({ [BUILDER_TAG]: digest });
  await waitUntil(async () => ((await builders()).length > 0 ? true : undefined), { ...CONSISTENT, time, signal });
  progress('another run bakes this image: waiting for it');
  const ended = await waitUntil(
    async () => {
      const image = await elsewhere();
      if (image) return image;
      await sweepBuilders({ ec2, time });
      return (await builders()).some(({ state }) => state !== 'terminated') ? undefined : ('gone' as const);
    },
    { ...OTHER_RUN, time, signal },
  );
  if (ended === undefined) throw stillBaking(digest);
  return ended === 'gone' ? await elsewhere() : ended;
}

function stillBaking(digest: string): QuorateError {
  return new QuorateError(
    'QRT-BAKE-BUSY',
    `another run has been baking ${digest.slice(0, 19)} for two hours, and is still active`,
    'Check that run, or stop it: its builder is an instance tagged quorate:builder.',
  );
}
