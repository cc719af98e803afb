import { createReadStream } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { quotedWord } from '../../lib/index.js';
import { environmentName, type IdentityDocument, MACHINE_IDENTITY, machineId } from '../../schema/index.js';
import type { MachineState } from '../driver.js';
import type { HostShell } from './shell.js';
import { bootScriptOf, HOSTED, type HostedName, placesOf, unitOf } from './unit.js';

/** One change of a host at a time. A lock on a directory that every host has leaves no file behind. */
const LOCK = 'exec 9< /var/lib; flock 9';
const HOST_KEY = 'upper/etc/ssh/ssh_host_ed25519_key';
const IDENTITY = 'environment-id';

/** A node of any environment, as its host has it. */
export interface NodeOnHost extends HostedName {
  readonly address: string;
  readonly virtualIp: string | null;
  /** ID of its environment; null until a deploy has finished. */
  readonly identity: string | null;
}

const booted = z.object({
  environment: environmentName,
  machine_id: machineId,
  address: z.string(),
  virtual_ip: z.object({ address: z.string() }).optional(),
});

/** The nodes on a host, running or not. What a create left before it stored an image is no node. */
export async function nodesOnHost(shell: HostShell): Promise<readonly NodeOnHost[]> {
  const script = `for home in ${HOSTED}/*; do
  [ -e "$home/root.sha256" ] || continue
  echo "$(cat "$home/${IDENTITY}" 2>/dev/null || echo -) $(tr -d '\\n' < "$home/upper${MACHINE_IDENTITY}")"
done`;
  const lines = (await shell.run('list its nodes', script)).matchAll(/^(\S+) (\{.*\})$/gm);
  return [...lines].map(([, identity = '-', json = '']) => {
    const { environment, machine_id: id, address, virtual_ip } = booted.parse(JSON.parse(json));
    return {
      environment,
      id,
      address,
      virtualIp: virtual_ip?.address ?? null,
      identity: identity === '-' ? null : identity,
    };
  });
}

/** What `systemctl is-active` says, or that the machine's directory is gone. Anything else is on its way. */
const STATES: Readonly<Record<string, MachineState>> = {
  active: 'running',
  inactive: 'stopped',
  failed: 'stopped',
  gone: 'gone',
};

/**
 * A machine in a host: one directory and one unit of systemd there, and nothing else. Every call may be repeated, and
 * throws the errors of {@link HostShell.run}.
 */
export class HostedMachine {
  readonly #places: ReturnType<typeof placesOf>;

  constructor(
    private readonly shell: HostShell,
    private readonly name: HostedName,
  ) {
    this.#places = placesOf(name);
  }

  /** Makes its directory, with its identity and its SSH host key. Returns the public half; the other stays on the host. */
  async prepare(identity: IdentityDocument, gateway: string | null): Promise<string> {
    const { home } = this.#places;
    const script = `${LOCK}
mkdir -p -m 0700 ${HOSTED}
mkdir -p ${home} && cd ${home}
mkdir -p image work root ${dirname(HOST_KEY)} upper${dirname(MACHINE_IDENTITY)}
printf %s ${quotedWord(JSON.stringify(identity))} > upper${MACHINE_IDENTITY}
printf %s ${quotedWord(bootScriptOf(this.name, identity.address, gateway))} > boot
[ -e ${HOST_KEY} ] || ssh-keygen -q -t ed25519 -N '' -C '' -f ${HOST_KEY}
cat ${HOST_KEY}.pub`;
    return (await this.shell.run(`make the directory of ${this.name.id}`, script)).trim();
  }

  /** Gives it its root file system: that of another machine of the host if it is the same, else this file. */
  async receive(file: string, sha256: string): Promise<void> {
    const { home } = this.#places;
    const shared = `${LOCK}
for sum in ${HOSTED}/*/root.sha256; do
  if grep -qs ${sha256} "$sum" && (cd "\${sum%/*}" && sha256sum --check --status root.sha256); then
    ln -f "\${sum%/*}/root.squashfs" "$sum" ${home}/ && echo shared && break
  fi
done`;
    if ((await this.shell.run('look for the image', shared)).includes('shared')) return;
    const sent = `cd ${home}
cat > root.squashfs
echo '${sha256}  root.squashfs' > root.sha256
sha256sum --check --quiet root.sha256 >&2
chmod 0444 root.squashfs`;
    await this.shell.run('store the image', sent, createReadStream(file, { highWaterMark: 1 << 18 }));
  }

  /** Records the ID of its environment beside it. */
  async mark(identity: string): Promise<void> {
    await this.shell.run(`mark ${this.name.id}`, `echo ${quotedWord(identity)} > ${this.#places.home}/${IDENTITY}`);
  }

  /** Boots it, now and whenever the host starts. */
  async start(): Promise<void> {
    const { home, unit, unitFile } = this.#places;
    const script = `${LOCK}
test -e ${home}/root.sha256 || { echo 'its image is missing' >&2; exit 1; }
printf %s ${quotedWord(unitOf(this.name))} > ${unitFile}
systemctl --quiet enable ${unit}
# A power cut must not find half a machine.
sync -f ${home} ${unitFile}
systemctl start ${unit}`;
    await this.shell.run(`start ${this.name.id}`, script);
  }

  /** Stops it until it is started, or its host is. @param power whether its processes get no warning */
  async stop({ power }: { readonly power: boolean }): Promise<void> {
    const { unit } = this.#places;
    const kill = power ? `systemctl kill --signal=KILL ${unit} || true\n` : '';
    await this.shell.run(`stop ${this.name.id}`, `${kill}systemctl stop ${unit}`);
  }

  async state(): Promise<MachineState> {
    const { home, unit } = this.#places;
    const script = `if [ -d ${home} ]; then systemctl is-active ${unit} || true; else echo gone; fi`;
    return STATES[(await this.shell.run(`look at ${this.name.id}`, script)).trim()] ?? 'unknown';
  }

  /** The end of what it wrote while it booted. */
  async console(): Promise<string> {
    return await this.shell.run('read its journal', `journalctl --quiet -o cat -n 15 -u ${this.#places.unit}`);
  }

  /** Stops it and deletes all of it, with its data. The caller has to know that this is safe. */
  async wipe(): Promise<void> {
    const { home, unit, unitFile } = this.#places;
    const script = `${LOCK}
if [ -e ${unitFile} ]; then
  systemctl stop ${unit}
  systemctl --quiet disable ${unit}
  systemctl reset-failed ${unit} 2>/dev/null || true
  rm ${unitFile}
  systemctl daemon-reload
fi
rm -rf --one-file-system ${home}
rmdir ${HOSTED} 2>/dev/null || true
sync -f /var/lib /etc`;
    await this.shell.run(`remove ${this.name.id}`, script);
  }
}
