import { readFileSync } from 'node:fs';

/** Kernel settings that deny user namespaces to users other than root. */
const RESTRICTIONS = [
  { name: 'kernel.apparmor_restrict_unprivileged_userns', denies: '1', allows: '0', by: 'AppArmor' },
  { name: 'kernel.unprivileged_userns_clone', denies: '0', allows: '1', by: 'The kernel' },
  { name: 'user.max_user_namespaces', denies: '0', allows: '1024', by: 'The kernel' },
];

const REQUIREMENTS =
  'It needs Linux, root or unprivileged user namespaces, `unshare` and `mount` (util-linux), `ip` (iproute2) and `chroot`. A container needs the capabilities SYS_ADMIN and NET_ADMIN.';

/** What the user can do when the sandbox's namespaces cannot be created on this host. */
export function sandboxRemedy(sysctl: (name: string) => string | null = readSysctl, uid = process.getuid?.()): string {
  const found = uid === 0 ? undefined : RESTRICTIONS.find(({ name, denies }) => sysctl(name) === denies);
  if (found === undefined) return REQUIREMENTS;
  return `${found.by} denies user namespaces here. Run the command as root, or allow them for all users until the next boot: \`sudo sysctl -w ${found.name}=${found.allows}\`.`;
}

function readSysctl(name: string): string | null {
  try {
    return readFileSync(`/proc/sys/${name.replaceAll('.', '/')}`, 'utf8').trim();
  } catch {
    return null;
  }
}
