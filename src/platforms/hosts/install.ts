// Puts the files of a new node on its host, for each kind of node.

import { join } from 'node:path';
import { HostedMachine, type HostShell, isPublished, ServicesNode, transferImage } from '../../drivers/index.js';
import { inspectImage, programsIn, ROOT_FILE, readManifest, serviceFiles } from '../../image/index.js';
import { type IdentityDocument, QuorateError } from '../../schema/index.js';
import type { HostedRequest } from '../client.js';
import { imageFileOf } from './compressed.js';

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
