import { basename, join } from 'node:path';
import { newSshKeyPair, type SshKeyPair, type SshSession } from '../../../channel/index.js';
import type { Ec2, Ec2Image, Ec2Instance } from '../../../cloud-clients/aws/index.js';
import {
  architectureOf,
  type BakeSources,
  billOfMaterials,
  customize,
  earlierResult,
  hostKeyOnConsole,
  installPackages,
  manifestOf,
  type NodeProgram,
  nodeProgram,
  type ProgramFile,
  programsOf,
  provision,
  putOn,
  type Step,
  waitForSession,
} from '../../../image/index.js';
import { hexSha256, type WaitOptions, waitUntil } from '../../../lib/index.js';
import {
  hasCode,
  type ImageManifest,
  MACHINE_PROGRAM,
  type ProvisioningStep,
  QuorateError,
  reasonOf,
} from '../../../schema/index.js';
import type { BaseAmi } from '../recipe.js';
import { cleanAndVerify, prepareForAmazon } from './amazon-machine.js';
import { assertSystem, baseAmi, unfitBase } from './base-ami.js';
import { type BuilderLocation, removeBuilders, startBuilder } from './builder.js';
import { builderData } from './builder-data.js';
import { available, finishedImage, imageName, madeOnce } from './images.js';
import { StagedFiles, type Staging } from './staging.js';
import { IMAGE_TAG, LEASE_MS, leaseTags } from './tags.js';
import type { Time } from './time.js';

export interface Ec2Bake extends BakeSources {
  readonly ec2: Ec2;
  /** Further regions that the image is copied to. */
  readonly copies: readonly Ec2[];
  readonly location: BuilderLocation;
  readonly base: BaseAmi;
  /** Way for large files to the builder; undefined: they go over SSH like the others. */
  readonly staging?: Staging | undefined;
  /** Directory for drafts of EC2 bakes only. The drafts of killed bakes tell which builders to terminate. */
  readonly images: string;
  readonly cache: string;
  readonly provision: readonly ProvisioningStep[];
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
  /** @default the computer's clock */
  readonly time?: Time;
}

const SLOWLY =
  'large files go through the Instance Connect endpoint, which Amazon slows down: it is faster with a store in a bucket of this region (`quorate store move`)';
const BOOTED: WaitOptions = { deadlineMs: 10 * 60_000, intervalMs: 1_000, longestMs: 10_000 };
const STOPPED: WaitOptions = { deadlineMs: 10 * 60_000, intervalMs: 1_000, longestMs: 10_000 };

/** What an AMI of the user's own needs, and what else may be wrong. */
const TO_BE_REACHED =
  "The AMI needs cloud-init, which takes the user data and shows the host key on the console, and an SSH server that admits root by key (PermitRootLogin prohibit-password). Otherwise check the builder's subnet and security group.";

/** One bake with a builder of its own, and what its steps pass on to each other. */
export class BuilderBake {
  readonly #run: string;
  readonly #staged: StagedFiles | undefined;
  #node: NodeProgram | undefined;
  #content: { readonly manifest: ImageManifest; readonly programs: readonly ProgramFile[] } | undefined;
  #builder: Ec2Instance | undefined;
  #session: SshSession | undefined;
  #image: Ec2Image | undefined;
  #asked: 'no' | 'perhaps' | 'for sure' = 'no';
  #endLease: () => void = () => undefined;

  constructor(
    private readonly bake: Ec2Bake & { readonly time: Time },
    private readonly digest: string,
    private readonly draft: string,
  ) {
    this.#run = basename(draft);
    this.#staged = bake.staging && new StagedFiles(bake.staging, bake.progress);
  }

  /** The baked image. Call this after all steps. */
  image(): Ec2Image {
    return earlierResult(this.#image);
  }

  steps(): Step[] {
    const staged = this.#staged;
    const upload: Step | undefined = staged && {
      name: 'upload large files',
      run: (signal) => staged.upload(earlierResult(this.#content).programs, signal),
      undo: () => staged.clear(),
    };
    return [
      { name: 'get Node and engine', run: (signal) => this.#collect(signal) },
      ...(upload ? [upload] : []),
      { name: 'start a builder', run: (signal) => this.#start(signal), undo: () => this.#remove() },
      this.#unlessThere(
        'set it up',
        (signal) => this.#setUp(signal),
        async () => this.#session?.close(),
      ),
      ...this.bake.provision.map((step) =>
        this.#unlessThere(step.name, (signal) => customize(earlierResult(this.#session), step, signal)),
      ),
      this.#unlessThere('clean it', (signal) => cleanAndVerify(earlierResult(this.#session), signal)),
      this.#unlessThere('stop it', (signal) => this.#stop(signal)),
      this.#unlessThere('create an image from it', (signal) => this.#register(signal)),
    ];
  }

  /** A step that is skipped if another run has made the image while this one waited for a builder. */
  #unlessThere(name: string, run: Step['run'], undo?: () => Promise<void>): Step {
    return {
      name,
      run: async (signal) => {
        if (this.#image === undefined) await run(signal);
      },
      ...(undo && { undo }),
    };
  }

  async #collect(signal: AbortSignal): Promise<void> {
    const { assets, cache, inputs, acquire } = this.bake;
    const [node, engine] = await Promise.all([
      nodeProgram(join(cache, 'node'), signal, architectureOf(inputs)),
      acquire(),
    ]);
    const manifest = manifestOf(this.digest, inputs, engine);
    const programs = await programsOf(manifest, { dir: this.draft, assets, inputs, node, engine });
    this.#node = node;
    this.#content = { manifest, programs };
  }

  /** Starts the builder. The operator's key is created here, written nowhere, and valid for this builder only. */
  async #start(signal: AbortSignal): Promise<void> {
    const { ec2, time, location, progress } = this.bake;
    const base = await baseAmi(ec2, this.bake.base, architectureOf(this.bake.inputs));
    const operator = await newSshKeyPair('');
    this.#asked = 'perhaps';
    const started = await startBuilder({
      ec2,
      time,
      signal,
      digest: this.digest,
      run: this.#run,
      location,
      base,
      userData: builderData(operator.publicKey),
      elsewhere: () => finishedImage({ ec2, time, signal, progress }, this.digest),
      progress,
    });
    if ('rootDevice' in started) {
      this.#asked = 'no';
      this.#image = started;
      return;
    }
    this.#asked = 'for sure';
    this.#builder = started;
    this.#endLease = keepLease(ec2, started.id, time);
    this.#session = await this.#connect(started.id, operator, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      throw this.#explained(error);
    });
  }

  /** Names an AMI of the user's own as a possible reason why its builder cannot be reached. */
  #explained(error: unknown): unknown {
    const { base } = this.bake;
    const isOther = hasCode(error, 'QRT-HOST-KEY');
    return 'id' in base && !isOther ? unfitBase(base.id, reasonOf(error), TO_BE_REACHED, error) : error;
  }

  async #connect(id: string, operator: SshKeyPair, signal: AbortSignal): Promise<SshSession> {
    const { ec2, time, location, progress } = this.bake;
    const running = await waitUntil(
      async () => {
        const observed = await ec2.instance(id);
        if (observed?.state === 'terminated' || observed?.state === 'shutting-down') throw ended(id, observed.state);
        return observed?.state === 'running' ? observed : undefined;
      },
      { ...BOOTED, time, signal },
    );
    const host = location.publicAddress ? running?.publicAddress : running?.privateAddress;
    if (!host) throw ended(id, running ? 'without the address that it should have' : 'not running after ten minutes');
    progress('wait for its host key');
    const hostKey = await waitUntil(async () => hostKeyOnConsole(await ec2.consoleOutput(id)), {
      ...BOOTED,
      time,
      signal,
    });
    if (hostKey === undefined) throw ended(id, 'without a host key on its console after ten minutes');
    const dial = location.dial && (() => earlierResult(location.dial)(host));
    return await waitForSession({ host, user: 'root', privateKey: operator.privateKey, hostKey, dial }, signal);
  }

  async #setUp(signal: AbortSignal): Promise<void> {
    const { assets, base, cache, inputs, location, progress } = this.bake;
    const [session, node, { manifest, programs }] = [
      earlierResult(this.#session),
      earlierResult(this.#node),
      earlierResult(this.#content),
    ];
    if ('id' in base) await assertSystem(session, base.id, signal);
    const packages = await installPackages(session, join(cache, 'packages'), signal, architectureOf(inputs));
    const staged = this.#staged;
    if (!staged && location.dial) progress(SLOWLY);
    const request = { assets, engineFile: manifest.engine.file, programs, ...(staged && { put: staged.put }) };
    await provision(session, request, signal);
    await prepareForAmazon(session, signal);
    const bill = `${JSON.stringify(billOfMaterials(manifest, { packages, node }, assets), null, 2)}\n`;
    const file = { path: join(MACHINE_PROGRAM, 'sbom.cdx.json'), mode: 0o644, sha256: hexSha256(bill), content: bill };
    await putOn(session, file, signal);
  }

  async #stop(signal: AbortSignal): Promise<void> {
    const { ec2, time } = this.bake;
    const { id } = earlierResult(this.#builder);
    earlierResult(this.#session).close();
    await ec2.stop(id);
    const stopped = await waitUntil(
      async () => {
        const state = (await ec2.instance(id))?.state;
        if (state === 'terminated' || state === 'shutting-down') throw ended(id, state);
        return state === 'stopped' ? true : undefined;
      },
      { ...STOPPED, time, signal },
    );
    if (!stopped) throw ended(id, 'not stopped after ten minutes');
  }

  async #register(signal: AbortSignal): Promise<void> {
    const { ec2, time, progress } = this.bake;
    const context = { ec2, time, signal, progress };
    const name = imageName(this.digest);
    const tags = { ...this.bake.location.tags, [IMAGE_TAG]: this.digest, Name: name };
    const id = await madeOnce(context, this.digest, ec2.createImage(earlierResult(this.#builder).id, name, tags));
    this.#image = await available(context, id, this.digest);
  }

  async #remove(): Promise<void> {
    this.#endLease();
    const { ec2, time } = this.bake;
    if (this.#asked !== 'no') await removeBuilders({ ec2, time }, this.#run, this.#asked);
  }
}

function ended(id: string, how: string): QuorateError {
  return new QuorateError(
    'QRT-BAKE-BUILDER',
    `the builder ${id} failed: expected it to run and to be reachable, it is ${how}`,
    'Check its console output if AWS still lists it, and the subnet and security group of builders; then run the command again.',
  );
}

/** Renews the builder's lease at regular intervals. The returned function stops that. */
function keepLease(ec2: Ec2, id: string, time: Time): () => void {
  return time.every(LEASE_MS / 5, () => {
    // A failed renewal does not matter: the next one comes long before the lease ends.
    ec2.tagResources([id], leaseTags(time.now())).catch(() => undefined);
  });
}
