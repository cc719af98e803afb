import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { newSshKeyPair } from '../../../../src/channel/index.js';
import type { HostProps } from '../../../../src/index.js';
import { quotedWord } from '../../../../src/lib/index.js';
import type { Kind } from '../../stock/hypervisor.js';
import type { Rig } from '../../stock/rig.js';
import type { Image } from '../../stock/systems.js';

/** A stock server of a rig as a stack names it, with its name in the rig. */
export interface Server extends HostProps {
  readonly name: string;
  readonly hostKey: string;
  readonly nodeAddresses: readonly string[];
  readonly identityFile: string;
}

/** Makes stock servers with a user who may use sudo, and nothing else. Their host keys are read on their consoles. */
export async function makeServers(
  rig: Rig,
  names: readonly string[],
  images: readonly Image[] = [],
  kinds: readonly Kind[] = [],
): Promise<Server[]> {
  const { privateKey, publicKey } = await newSshKeyPair('admin');
  const identityFile = join(rig.dir, `key-${names.join('-')}`);
  await writeFile(identityFile, privateKey, { mode: 0o600 });
  const users = [{ name: 'admin', sudo: 'ALL=(ALL) NOPASSWD:ALL', ssh_authorized_keys: [publicKey] }];
  const make = async (name: string, index: number): Promise<Server> => {
    const { address } = await rig.create({
      name,
      ...(images[index] && { image: images[index] }),
      ...(kinds[index] && { kind: kinds[index] }),
      userData: `#cloud-config\n${JSON.stringify({ users, ssh_genkeytypes: ['ed25519'] })}`,
    });
    await rig.booted(name);
    const hostKey = await rig.run(name, 'cat /etc/ssh/ssh_host_ed25519_key.pub');
    const nodeAddresses = [rig.freeAddress(), rig.freeAddress()];
    return { name, address, zone: `rack-${name}`, nodeAddresses, hostKey, user: 'admin', identityFile };
  };
  return await Promise.all(names.map(make));
}

/** Makes the user's sudo ask for this password, as Ubuntu's installer does. */
export async function requirePassword(rig: Rig, { name }: Server, password: string): Promise<void> {
  await rig.run(
    name,
    `printf 'admin:%s\\n' ${quotedWord(password)} | chpasswd && sed -i s/NOPASSWD:// /etc/sudoers.d/*`,
  );
}

/** `useradd` and `userdel` keep the previous version of each file that they change, as `/etc/passwd-` for example. */
const FOOTPRINT = `find /etc /usr /opt /srv /root -xdev ! -type d ! -regex '/etc/[a-z]*-' -printf '%p %s %l\\n' | sort | sha256sum
find /etc/systemd /var/lib -maxdepth 3 -iname '*quorate*'
cat /etc/passwd /etc/group /etc/ssh/sshd_config /var/lib/dpkg/status | sha256sum
systemctl list-units --all --plain --no-legend '*quorate*'
ip -br link | sed 's/[@ ].*//'; ip -4 route; ip netns
grep quorate /proc/1/mounts | grep -v quorate-rig
cat /proc/sys/net/ipv4/ip_forward /proc/sys/kernel/core_pattern`;

/** What a server has of files, packages, users, units, mounts and network: equal when it is as it was. */
export function footprintOf(rig: Rig, { name }: Server): Promise<string> {
  return rig.run(name, FOOTPRINT);
}
