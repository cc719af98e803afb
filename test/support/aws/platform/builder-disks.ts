import { chmod, mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { newSshKeyPair } from '../../../../src/channel/index.js';
import { seal } from '../../../../src/image/machine/bake.js';

/** Path of the disk that a builder left when it stopped. */
export function diskOfBuilder(dir: string, instance: string): string {
  return join(dir, 'disks', instance);
}

/** Path of the file that names the builder from which an image was made. */
export function originOf(dir: string, image: string): string {
  return join(dir, 'disks', image);
}

/**
 * Does what cloud-init of AWS's Debian does with a builder's user data, and shows the host key on the console as it
 * does.
 */
export async function letIn(root: string, console: string, userData: string): Promise<void> {
  const operator = /"ssh_authorized_keys":\["([^"]+)"\]/.exec(userData)?.[1] ?? '';
  const hostKey = await newSshKeyPair('');
  await put(join(root, 'etc/ssh/ssh_host_ed25519_key'), hostKey.privateKey);
  await put(join(root, 'root/.ssh/authorized_keys'), operator);
  const shown = [
    '-----BEGIN SSH HOST KEY KEYS-----',
    `${hostKey.publicKey.trim()} root@ip`,
    '-----END SSH HOST KEY KEYS-----',
  ];
  await put(console, shown.map((line) => `${line}\r\n`).join(''));
}

/** Keeps the disk of a builder that has stopped. The copy gets its name only when it is complete. */
export async function keepDisk(root: string, dir: string, instance: string): Promise<void> {
  const disk = diskOfBuilder(dir, instance);
  await mkdir(dirname(disk), { recursive: true });
  await seal(root, `${disk}.draft`);
  await rename(`${disk}.draft`, disk);
}

async function put(path: string, content: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFile(path, content);
  await chmod(path, 0o600);
}
