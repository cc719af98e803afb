// Puts the files of a new node on its host, for each kind of node.

import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, rmSync } from 'node:fs';
import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import {
  HostedMachine,
  type HostShell,
  type ImageFile,
  isPublished,
  ServicesNode,
  transferImage,
} from '../../drivers/index.js';
import {
  inspectImage,
  type ProgramFile,
  programsIn,
  ROOT_FILE,
  readManifest,
  serviceFiles,
} from '../../image/index.js';
import { cacheDirectory, sha256Of, shared } from '../../lib/index.js';
import { type IdentityDocument, QuorateError } from '../../schema/index.js';
import type { HostedRequest } from '../client.js';

const PIECE_BYTES = 2 << 20;

/** A node whose directory exists. */
export interface Prepared {
  /** Public SSH host key of a container; empty for services. */
  readonly hostKey: string;
  /** Sends the rest. The node can be started afterwards. */
  complete(): Promise<void>;
}

/** A systemd-nspawn container with an address of its own. */
export async function prepareContainer(
  shell: HostShell,
  identity: IdentityDocument,
  request: HostedRequest,
): Promise<Prepared> {
  const { environment, machine_id: id } = identity;
  const manifest = readManifest(request.imagePath);
  const machine = new HostedMachine(shell, { environment, id });
  return {
    hostKey: await machine.prepare(identity, request.gateway),
    complete: async () => {
      const megabytes = Math.round((manifest?.machine?.size ?? 0) / 1e6);
      request.progress(`machine ${id}: ${shell.host.address} gets its image of ${megabytes} MB`);
      await machine.receive(join(request.imagePath, ROOT_FILE), manifest?.files[ROOT_FILE] ?? '');
    },
  };
}

/** Services on the host's own address. @throws QuorateError `QRT-IMAGE-DAMAGED` */
export async function prepareServices(
  shell: HostShell,
  identity: IdentityDocument,
  request: HostedRequest,
): Promise<Prepared> {
  const { environment, machine_id: id } = identity;
  const { imagePath: dir, architecture, signal, progress } = request;
  // Root runs some of its files. The engine is verified on the server.
  const found = await inspectImage(dir, { except: isPublished });
  if (found.condition !== 'intact') {
    throw new QuorateError(
      'QRT-IMAGE-DAMAGED',
      `the image in ${dir} is not sent: ${found.condition === 'damaged' ? found.reason : 'it is gone'}`,
      'Somebody changed it after it was built. Find out who; then delete it and deploy again.',
    );
  }
  const { manifest } = found;
  const node = new ServicesNode(shell, { environment, id });
  const users = await node.prepare(identity);
  const send = async () => {
    const programs = await programsIn({ dir, manifest, architecture, signal });
    const files = programs.map((one) => imageFileOf(one, isPublished(one.file) ? undefined : dir));
    const sums = Object.fromEntries(files.map(({ file, sha256 }) => [file, sha256]));
    await transferImage(shell, identity, { files, manifest: { ...manifest, files: sums } }, (line) =>
      progress(`machine ${id}: ${line}`),
    );
  };
  return {
    hostKey: '',
    complete: async () => {
      // Both end before a failure is reported, so that nothing is written after the node is wiped.
      const ended = await Promise.allSettled([node.provideNft(), send()]);
      for (const one of ended) if (one.status === 'rejected') throw one.reason;
      await node.install(await serviceFiles(dir, { identity, users, engineFile: manifest.engine.file }));
    },
  };
}

/** A program that is compressed once, to a third. @param dir keeps the result. @default the cache of all projects */
export function imageFileOf({ from, file, sha256, mode }: ProgramFile, dir = cacheDirectory()): ImageFile {
  const path = join(dir, 'compressed', `${sha256}.gz`);
  const archive = async () => {
    const [noted, found] = await Promise.all([readFile(`${path}.sha256`, 'utf8'), sha256Of(path)]).catch(() => []);
    const sum = found !== undefined && found === noted ? found : await compress(from, sha256, path);
    return { path, bytes: (await stat(path)).size, sha256: sum };
  };
  return { file, sha256, mode, compressed: async () => ({ file, ...(await shared(path, archive)) }) };
}

/** Returns the result's checksum, and notes it alongside. @throws QuorateError `QRT-IMAGE-DAMAGED` */
async function compress(file: string, sha256: string, path: string): Promise<string> {
  await mkdir(dirname(path), { recursive: true });
  const draft = `${path}.draft-${process.pid}`;
  const [plain, packed] = [createHash('sha256'), createHash('sha256')];
  const discard = () => rmSync(draft, { force: true });
  // A refused deploy ends the provider at once.
  process.once('exit', discard);
  try {
    // Concatenated gzip members are one gzip file, and use several processors.
    const pieces = createReadStream(file, { highWaterMark: PIECE_BYTES }).map(
      (piece: Buffer) => {
        plain.update(piece);
        return promisify(gzip)(piece, { level: 1, chunkSize: PIECE_BYTES });
      },
      { concurrency: 3 },
    );
    await pipeline(
      pieces.on('data', (piece) => packed.update(piece)),
      createWriteStream(draft),
    );
    if (plain.digest('hex') !== sha256) {
      throw new QuorateError('QRT-IMAGE-DAMAGED', `${file} does not match its checksum`, 'Delete it and deploy again.');
    }
    const sum = packed.digest('hex');
    await rename(draft, path);
    await writeFile(`${path}.sha256`, sum);
    return sum;
  } finally {
    process.off('exit', discard);
    discard();
  }
}
