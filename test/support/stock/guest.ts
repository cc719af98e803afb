import { randomUUID } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { macOf, type RigNetwork } from './network.js';
import type { Image } from './systems.js';

/** A machine of either kind. */
export interface Guest {
  powerOn(): Promise<void>;
  /** Nothing happens when it is off. */
  cutPower(): Promise<void>;
  isRunning(): Promise<boolean>;
  console(): Promise<string>;
  /** Runs a shell script as root, not through the network. @throws Error with its output when it fails */
  run(script: string): Promise<string>;
  /** Frees what it holds outside of its directory. It must be off. */
  release(): Promise<void>;
}

export interface GuestRequest {
  readonly name: string;
  readonly userData: string;
  readonly image: Image;
  readonly address: string;
  /** An empty directory for its disk and console. */
  readonly home: string;
  readonly network: RigNetwork;
}

/** Writes the files of cloud-init's data source NoCloud. */
export async function writeSeed(dir: string, { name, userData, image, address }: GuestRequest): Promise<void> {
  // The kernel of an uploaded disk names its cards itself.
  const card = image.endsWith('.qcow2') ? { match: { macaddress: macOf(address) } } : {};
  const files = {
    'user-data': userData,
    'meta-data': JSON.stringify({ 'instance-id': randomUUID(), 'local-hostname': name }),
    'network-config': JSON.stringify({ version: 2, ethernets: { eth0: { ...card, dhcp4: true } } }),
  };
  await mkdir(dir, { recursive: true, mode: 0o700 });
  for (const [file, content] of Object.entries(files)) await writeFile(join(dir, file), content, { mode: 0o600 });
}
