import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { Command } from 'commander';
import * as z from 'zod';
import { environmentOf, environmentPaths, findProjectDir, imagesInUse, openEnvironment } from '../environment/index.js';
import {
  assetsDir,
  bakeDisk,
  inspectImage,
  listImages,
  programsIn,
  removeImage,
  type StoredImage,
  signImage,
} from '../image/index.js';
import { type CommandIO, cacheDirectory, interruptible, processIO } from '../lib/index.js';
import { bakeImage } from '../operations/deploy/bake-image.js';
import { type DeclaredImage, imageAccount } from '../platforms/index.js';
import { paintFor, QuorateError, reasonOf } from '../schema/index.js';
import { configSchema, quorateImage } from '../schema/resources/index.js';
import { configurationOf } from '../terraform/synthesis.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';
import { table } from './render/table.js';

const SHORT = 'sha256:'.length + 12;

/** `quorate image build | disk | list | inspect | verify | sign | prune`: the images that machines are made from. */
export function imageCommand(io: CommandIO = processIO): Command {
  return new Command('image')
    .addCommand(buildCommand(io))
    .addCommand(diskCommand(io))
    .addCommand(listCommand(io))
    .addCommand(inspectCommand(io))
    .addCommand(verifyCommand(io))
    .addCommand(signCommand(io))
    .addCommand(pruneCommand(io));
}

function listCommand(io: CommandIO): Command {
  const command = new Command('list')
    .description('list the images, and which environments use each')
    .action(async () => {
      const { stored, used } = await inspect(io);
      const rows = stored.map((image) => [shortOf(image), ...contents(image), used.get(image.digest) ?? '-']);
      io.print(
        table(['digest', 'form', 'engine', 'condition', 'used by'], rows, paintFor(io.interactive, io.env)).join('\n'),
      );
    });
  return withExitCodes(command, { 0: 'done', 1: 'failed' });
}

function inspectCommand(io: CommandIO): Command {
  const command = new Command('inspect')
    .description('print the manifest of an image: files, packages and checksums')
    .argument('<digest>', 'its id as `image list` shows it, or a prefix')
    .action(async (digest: string) => {
      const found = await theOne(io, digest);
      if (found.state.condition !== 'intact') throw notIntact(found.digest, found.state);
      io.print(JSON.stringify(found.state.manifest, null, 2));
    });
  return withExitCodes(command, { 0: 'done', 1: 'there is none, or it is damaged' });
}

function verifyCommand(io: CommandIO): Command {
  const command = new Command('verify').description('verify every image against its manifest').action(() =>
    runCommand(io, EXIT.failed, async () => {
      const { stored } = await inspect(io);
      const damaged = stored.filter(({ state }) => state.condition !== 'intact');
      for (const image of damaged) io.note(notIntact(image.digest, image.state).toString());
      if (damaged.length === 0) io.note(`all intact: ${stored.length}`);
      return damaged.length === 0 ? EXIT.done : EXIT.failed;
    }),
  );
  return withExitCodes(command, { 0: 'all are intact', 1: 'at least one is damaged' });
}

function pruneCommand(io: CommandIO): Command {
  const command = new Command('prune')
    .description('remove images that no machine uses; the newest two of every environment are kept')
    .option('--region <name>', 'remove those of this AWS account in this region instead')
    .action(async ({ region }: { region?: string }) => {
      const { images, stored, used } = await inspect(io);
      if (region !== undefined) {
        const { removed, deprecated } = await (await imageAccount()).pruneImages(region, new Set(used.keys()));
        io.note(`removed: ${removed.join(', ') || 'none'}; deprecated: ${deprecated.join(', ') || 'none'}`);
        return;
      }
      const unused = stored.filter(({ digest }) => !used.has(digest));
      for (const { digest } of unused) await removeImage(images, digest);
      io.note(unused.length === 0 ? 'every image is in use' : `removed: ${unused.map(shortOf).join(', ')}`);
    });
  return withExitCodes(command, { 0: 'done', 1: 'failed' });
}

function signCommand(io: CommandIO): Command {
  const command = new Command('sign')
    .description('verify an image and sign its manifest, which holds the checksums of everything in it')
    .argument('<digest>', 'its id as `image list` shows it, or a prefix')
    .requiredOption('--key <file>', 'Ed25519 private key in PEM')
    .action(async (digest: string, { key }: { key: string }) => {
      const found = await theOne(io, digest);
      if (found.state.condition !== 'intact') throw notIntact(found.digest, found.state);
      await signImage(found.path, await readFile(resolve(io.cwd, key)));
      io.note(`signed: ${found.digest}`);
    });
  return withExitCodes(command, { 0: 'signed', 1: 'the image is missing or damaged, or the key is invalid' });
}

async function inspect({ cwd }: CommandIO) {
  const project = findProjectDir(cwd);
  const { root, images } = environmentPaths(project, '');
  const used = await imagesInUse(root, (name) => openEnvironment(project, name));
  return { images, used, stored: await listImages(images) };
}

async function theOne(io: CommandIO, wanted: string): Promise<StoredImage> {
  const { stored } = await inspect(io);
  const [found, other] = stored.filter(({ digest }) =>
    digest.replace('sha256:', '').startsWith(wanted.replace('sha256:', '')),
  );
  if (found && !other) return found;
  throw new QuorateError(
    'QRT-IMAGE-MISSING',
    `${found ? 'more than one image begins' : 'no image begins'} with ${wanted}`,
    '`quorate image list` shows them.',
  );
}

function notIntact(digest: string, state: StoredImage['state']): QuorateError {
  return new QuorateError(
    'QRT-IMAGE-DAMAGED',
    `image ${digest.slice(0, SHORT)} was modified after it was baked: ${state.condition === 'damaged' ? state.reason : state.condition}`,
    'Deploy again: a damaged image is rebuilt.',
  );
}

function shortOf({ digest }: StoredImage): string {
  return digest.slice(0, SHORT);
}

function contents({ state }: StoredImage): string[] {
  if (state.condition !== 'intact') return ['', '', state.condition];
  const { form, engine } = state.manifest;
  return [form, `${engine.name}@${engine.version}`, state.condition];
}

/** The part of a synthesized stack that declares its image. */
const synthesised = z.object({
  resource: z.object({
    quorate_image: z.object({
      image: configSchema(quorateImage.attributes),
    }),
  }),
});

/** `quorate image build ENV`: bakes the image of a stack with the same code as a deploy. */
function buildCommand(io: CommandIO): Command {
  const command = new Command('build')
    .description('build the image that a stack declares, as a deploy would, unless it exists')
    .argument('<environment>', 'stack of the project, for example lab')
    .action(async (name: string) => {
      environmentOf(io.cwd, name);
      const projectDir = findProjectDir(io.cwd);
      const declared = await declaredImage(io, name);
      const { path, baked } = await interruptible((signal) =>
        bakeImage(declared, { projectDir, assets: assetsDir(), signal, progress: (line) => io.note(line) }),
      );
      io.note(baked ? `baked: ${path}` : `already baked: ${path}`);
      io.print(declared.digest);
    });
  return withExitCodes(command, { 0: 'baked, or already baked', 1: 'failed; no partial image is left' });
}

/** `quorate image disk ENV FILE`: a disk for the servers of `Platform.machines`. */
function diskCommand(io: CommandIO): Command {
  const command = new Command('disk')
    .description(
      'bake a disk for the servers of Platform.machines, azure or google, whose setup then needs no mirror and no upload',
    )
    .argument('<environment>', 'stack of the project, for example prod')
    .argument('<file>', 'file to write: .qcow2, .raw, .vhd (Azure) or .tar.gz (Google Cloud)')
    .action(async (name: string, given: string) => {
      environmentOf(io.cwd, name);
      const file = resolve(io.cwd, given);
      await interruptible((signal) => {
        const ctx = { signal, progress: (line: string) => io.note(line) };
        return bakeDisk({ ...ctx, file, cache: cacheDirectory(), programs: () => programsFor(io, name, ctx) });
      });
      io.note(`baked: ${file}`);
    });
  return withExitCodes(command, { 0: 'baked', 1: 'failed; no partial image is left' });
}

async function programsFor(io: CommandIO, name: string, ctx: { signal: AbortSignal; progress(line: string): void }) {
  const declared = await declaredImage(io, name);
  if (declared.form !== 'stock' || (declared.architecture ?? 'amd64') !== 'amd64') {
    throw new QuorateError(
      'QRT-IMAGE-DISK',
      `a disk can only be baked for servers of Platform.machines with amd64, and the stack ${name} has none`,
      'Its machines need no disk: a deploy bakes their image.',
    );
  }
  const projectDir = findProjectDir(io.cwd);
  const { path: dir } = await bakeImage(declared, { ...ctx, projectDir, assets: assetsDir() });
  const image = await inspectImage(dir);
  if (image.condition !== 'intact') throw notIntact(declared.digest, image);
  return await programsIn({ ...ctx, dir, manifest: image.manifest, architecture: 'amd64' });
}

async function declaredImage({ cwd, note }: CommandIO, name: string): Promise<DeclaredImage> {
  const configuration = await configurationOf(cwd, name, { note }).catch((error: unknown) => {
    throw new QuorateError(
      'QRT-IMAGE-STACK',
      `there is no stack ${name} to bake an image for: ${reasonOf(error)}`,
      'Specify a stack of the project, and correct the synthesis errors.',
    );
  });
  const found = synthesised.safeParse(configuration);
  if (found.success) return found.data.resource.quorate_image.image;
  throw new QuorateError(
    'QRT-IMAGE-STACK',
    `the stack ${name} declares no Quorate image: ${z.prettifyError(found.error)}`,
    'Specify a stack that contains an HaCluster.',
  );
}
