// Puts the files of a new node on its host, for each kind of node.
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { HostedMachine, type HostShell, ServicesNode } from '../../drivers/index.js';
import { inspectImage, programsIn, ROOT_FILE, readManifest, serviceFiles } from '../../image/index.js';
import { serialized } from '../../lib/index.js';
import { type IdentityDocument, QuorateError } from '../../schema/index.js';
import type { HostedRequest } from '../client.js';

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
  // Root runs some of its files.
  const found = await inspectImage(dir);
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
    const files = programs.map(({ from, ...file }) => ({
      ...file,
      compressed: () => compressed(from, join(dir, 'compressed'), file.sha256),
    }));
    const sums = Object.fromEntries(files.map(({ file, sha256 }) => [file, sha256]));
    await node.receive(files, { ...manifest, files: sums }, identity.address, (line) =>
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

/** A compressed copy of a file, made once for all servers: engines and Node.js shrink to a third. */
async function compressed(file: string, cache: string, sha256: string): Promise<string> {
  const path = join(cache, `${sha256}.gz`);
  return await serialized(path, async () => {
    if (existsSync(path)) return path;
    await mkdir(cache, { recursive: true });
    const draft = `${path}.draft-${process.pid}`;
    const gzip = createGzip({ level: 1, chunkSize: 1 << 20 });
    await pipeline(createReadStream(file, { highWaterMark: 1 << 20 }), gzip, createWriteStream(draft));
    await rename(draft, path);
    return path;
  });
}
