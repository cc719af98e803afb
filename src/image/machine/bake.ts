import { chmod, mkdir, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newSshKeyPair, type SshSession, type SshTarget } from '../../channel/index.js';
import { hexSha256, sha256Of } from '../../lib/index.js';
import {
  type ImageManifest,
  imageDigestOf,
  type OwnBase,
  type ProvisioningStep,
  QuorateError,
} from '../../schema/index.js';
import { architectureOf } from '../architecture.js';
import { type AcquiredEngine, type BakeSources, imageDir, manifestOf, publishDraft } from '../process/bake.js';
import { draftOf, removeAbandonedDrafts } from '../process/drafts.js';
import { inspectImage } from '../process/verify.js';
import { type Base, debianBase, EPOCH, unpackedBase } from './base.js';
import { customize } from './customize.js';
import { clean, findings } from './hygiene.js';
import { type NodeProgram, nodeProgram } from './node-runtime.js';
import { program } from './program.js';
import { programsOf } from './programs.js';
import { provision } from './provision.js';
import { waitForSession } from './remote.js';
import { billOfMaterials } from './sbom.js';
import { runSteps, type Step } from './steps.js';

/** What a builder is booted from. */
export interface BuilderRequest {
  /** Directory of the unpacked base; it stays as it is. */
  readonly lower: string;
  /** Directory of the builder, empty; all that it changes is kept below it. */
  readonly home: string;
  /** Private half of the builder's host key, in OpenSSH format. No other host key is accepted. */
  readonly hostKey: string;
  /** Public SSH key with which root can log in to this builder. */
  readonly authorizedKey: string;
}

/** A running builder. */
export interface Builder {
  readonly host: string;
  readonly user: SshTarget['user'];
  /** Its root file system on this host, also after it was powered off. */
  readonly root: string;
  /** Shuts it down in an orderly way. */
  powerOff(signal?: AbortSignal): Promise<void>;
}

/** Boots machines to make images on them, on this host or in a cloud. */
export interface Builders {
  boot(request: BuilderRequest, signal?: AbortSignal): Promise<Builder>;
  /** Removes the builder of this directory, complete or not, running or not. Nothing happens when there is none. */
  remove(home: string): Promise<void>;
}

/** Files in the directory of an image: the root file system and the bill of materials. */
export const ROOT_FILE = 'root.squashfs';
const SBOM_FILE = 'sbom.cdx.json';
const BUILDER = 'builder';

export interface MachineBake extends BakeSources {
  /** Directory that is kept between bakes, with bases and the Node runtime. */
  readonly cache: string;
  /** @default Debian, made from its packages */
  readonly base?: OwnBase | null;
  /** Debian packages beside those of every machine. A base of the user's own has to have them. @default none */
  readonly packages?: readonly string[] | null;
  /** The user's own steps, those that the inputs name. @default none */
  readonly provision?: readonly ProvisioningStep[];
  readonly builders: Builders;
  readonly signal: AbortSignal;
  readonly progress?: (line: string) => void;
}

/**
 * Bakes the image of a machine: boots a builder from the base, sets it up over SSH, cleans it, and packs its root file
 * system. An intact image of the same inputs is left as it is. The builder is always removed afterwards.
 */
export async function bakeMachineImage(bake: MachineBake): Promise<{ digest: string; path: string; baked: boolean }> {
  const { images, builders, inputs, signal, progress } = bake;
  const digest = imageDigestOf(inputs);
  const path = imageDir(images, digest);
  if ((await inspectImage(path)).condition === 'intact') return { digest, path, baked: false };
  await removeAbandonedDrafts(images, (draft) => builders.remove(join(draft, BUILDER)));
  const draft = await draftOf(path);
  await runSteps(new Bake(bake, digest, draft, path).steps(), signal, progress);
  return { digest, path, baked: true };
}

/** One bake, and what its steps pass on to each other. */
class Bake {
  private base: Base | undefined;
  private node: NodeProgram | undefined;
  private engine: AcquiredEngine | undefined;
  private builder: Builder | undefined;
  private session: SshSession | undefined;
  private installed: Record<string, string> = {};

  constructor(
    private readonly bake: MachineBake,
    private readonly digest: string,
    private readonly draft: string,
    private readonly path: string,
  ) {}

  steps(): Step[] {
    const home = join(this.draft, BUILDER);
    const { builders } = this.bake;
    return [
      { name: 'get base, Node and engine', run: (signal) => this.collect(signal) },
      {
        name: 'free disk space',
        run: async () => void (await mkdir(home, { recursive: true })),
        undo: () => rm(this.draft, { recursive: true, force: true }),
      },
      { name: 'boot a builder', run: (signal) => this.boot(home, signal), undo: () => builders.remove(home) },
      { name: 'set it up', run: (signal) => this.setUp(signal), undo: async () => this.session?.close() },
      ...(this.bake.provision ?? []).map((step) => ({
        name: step.name,
        run: (signal: AbortSignal) => customize(earlierResult(this.session), step, signal),
      })),
      { name: 'shut it down', run: (signal) => this.shutDown(signal) },
      { name: 'clean it', run: () => this.clean() },
      { name: 'seal it', run: (signal) => seal(earlierResult(this.builder).root, join(this.draft, ROOT_FILE), signal) },
      { name: 'write the SBOM', run: () => this.describe() },
      { name: 'store the image', run: () => this.publish(home) },
    ];
  }

  private async collect(signal: AbortSignal): Promise<void> {
    const { cache, acquire, base, inputs, packages } = this.bake;
    const architecture = architectureOf(inputs);
    const bases = join(cache, 'bases');
    [this.base, this.node, this.engine] = await Promise.all([
      base
        ? unpackedBase(bases, base, signal)
        : debianBase(bases, signal, architecture, packages ?? [], inputs.machine),
      nodeProgram(join(cache, 'node'), signal, architecture),
      acquire(),
    ]);
  }

  /** Boots the builder. Its two keys are created here, written nowhere else, and valid for this builder only. */
  private async boot(home: string, signal: AbortSignal): Promise<void> {
    const [host, operator] = await Promise.all([newSshKeyPair(''), newSshKeyPair('')]);
    const request = {
      lower: earlierResult(this.base).root,
      home,
      hostKey: host.privateKey,
      authorizedKey: operator.publicKey,
    };
    this.builder = await this.bake.builders.boot(request, signal);
    const target = {
      host: this.builder.host,
      user: this.builder.user,
      privateKey: operator.privateKey,
      hostKey: host.publicKey,
    };
    this.session = await waitForSession(target, signal);
  }

  private async setUp(signal: AbortSignal): Promise<void> {
    const { assets, inputs } = this.bake;
    const sources = {
      dir: this.draft,
      assets,
      inputs,
      node: earlierResult(this.node),
      engine: earlierResult(this.engine),
    };
    const programs = await programsOf(this.manifest(), sources);
    const request = { assets, engineFile: this.manifest().engine.file, programs };
    this.installed = await provision(earlierResult(this.session), request, signal);
  }

  private async shutDown(signal: AbortSignal): Promise<void> {
    earlierResult(this.session).close();
    await earlierResult(this.builder).powerOff(signal);
  }

  private async clean(): Promise<void> {
    const { root } = earlierResult(this.builder);
    await clean(root);
    const found = await findings(root);
    if (found.length === 0) return;
    throw new QuorateError(
      'QRT-IMAGE-UNCLEAN',
      `the image contains files that no image may hold: ${found.join(', ')}`,
      'One of your provisioning steps wrote them: make it delete its temporary files.',
    );
  }

  private async describe(): Promise<void> {
    const { base, node } = { base: earlierResult(this.base), node: earlierResult(this.node) };
    const root = join(this.draft, ROOT_FILE);
    const content = await sha256Of(root);
    const machine = {
      content: `sha256:${content}`,
      base: base.sha256,
      node: { version: node.version, sha256: node.sha256 },
      packages: { ...base.packages },
      size: (await stat(root)).size,
      installed: this.installed,
    };
    const manifest: ImageManifest = { ...this.manifest(), machine };
    const bill = `${JSON.stringify(billOfMaterials(manifest, machine, this.bake.assets), null, 2)}\n`;
    const files = { [ROOT_FILE]: content, [SBOM_FILE]: hexSha256(bill) };
    await writeFile(join(this.draft, SBOM_FILE), bill);
    await writeFile(join(this.draft, 'manifest.json'), `${JSON.stringify({ ...manifest, files }, null, 2)}\n`);
    await chmod(root, 0o444);
  }

  private async publish(home: string): Promise<void> {
    await this.bake.builders.remove(home);
    await rm(home, { recursive: true, force: true });
    await rm(join(this.draft, 'inner.json'));
    await publishDraft(this.draft, this.path);
  }

  private manifest(): ImageManifest {
    return manifestOf(this.digest, this.bake.inputs, earlierResult(this.engine));
  }
}

/** Returns what an earlier step has made: steps run in order. */
export function earlierResult<T>(made: T | undefined): T {
  if (made === undefined) throw new Error('a step of the bake needs what an earlier one makes');
  return made;
}

/**
 * Packs a root file system. The same files always give the same bytes.
 *
 * zstd level 3 takes 2 s where the default level takes 26 s, for a tenth more bytes (measured).
 */
export async function seal(root: string, file: string, signal?: AbortSignal): Promise<void> {
  const times = ['-all-time', String(EPOCH), '-mkfs-time', String(EPOCH)];
  const compression = ['-comp', 'zstd', '-Xcompression-level', '3'];
  await program('mksquashfs', [root, file, ...compression, '-noappend', '-no-progress', '-quiet', ...times], {
    ...(signal ? { signal } : {}),
    // `mksquashfs` refuses this variable together with the options for times.
    env: { SOURCE_DATE_EPOCH: undefined },
  });
}
