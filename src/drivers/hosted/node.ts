import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import * as z from 'zod';
import { quotedWord } from '../../lib/index.js';
import { environmentName, MACHINE_IDENTITY, machineId, QuorateError, SERVICES_HOME } from '../../schema/index.js';
import type { MachineState } from '../driver.js';
import { lockOn } from './lock.js';
import type { HostShell } from './shell.js';
import { HOSTED, type HostedName } from './unit.js';
import { deleteUsers } from './users.js';

/** One change of a host at a time. */
export const LOCK = lockOn('/run/quorate-deploy.lock', 600);
const NEEDRESTART = '/etc/needrestart';
const IDENTITY = 'environment-id';
const READ_MARK = 'end-of-file';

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

/** Shell text whose output {@link nodesIn} reads. What a create left before it stored an image is no node. */
export const LIST_NODES = `list() { echo "$(cat "$home/${IDENTITY}" 2>/dev/null || echo -) $(tr -d '\\n' < "$home/$1")"; }
for home in ${HOSTED}/*; do [ ! -e "$home/root.sha256" ] || list upper${MACHINE_IDENTITY}; done
for home in ${SERVICES_HOME}/*; do [ ! -e "$home/image/manifest.json" ] || list identity.json; done`;

/** The nodes on a host, running or not. */
export async function nodesOnHost(shell: HostShell): Promise<readonly NodeOnHost[]> {
  return nodesIn(await shell.run('list its nodes', LIST_NODES));
}

export function nodesIn(output: string): readonly NodeOnHost[] {
  const lines = output.matchAll(/^(\S+) (\{.*\})$/gm);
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

/** What `systemctl is-active` says, or that the node's directory and unit are gone. Anything else is on its way. */
const STATES: Readonly<Record<string, MachineState>> = {
  active: 'running',
  inactive: 'stopped',
  failed: 'stopped',
  gone: 'gone',
};

/** Where a node is on its host. */
interface Paths {
  /** Its one directory. */
  readonly home: string;
  /** What the names of all its units begin with. Stopping `NAME.service` stops them all. */
  readonly name: string;
  /** The unit that is active while its agent runs, and whose journal says why it does not. */
  readonly watched: string;
  readonly engineLog: string;
}

/**
 * A node in a host: one directory, its systemd units, and their exemption from needrestart. Every call may be repeated,
 * and throws the errors of {@link HostShell.run}.
 */
export abstract class HostedNode {
  protected constructor(
    protected readonly shell: HostShell,
    protected readonly name: HostedName,
    private readonly paths: Paths,
  ) {}

  /** Starts it, now and whenever the host starts. */
  abstract start(): Promise<void>;

  /**
   * Shell text that keeps needrestart from restarting its units, also if that is installed later. Ubuntu runs it after
   * unattended upgrades, on all servers within the same hour.
   */
  protected exemptFromNeedrestart(): string {
    const { name } = this.paths;
    const setting = `$nrconf{override_rc}{qr(^${name}[.-])} = 0;`;
    return `mkdir -p ${NEEDRESTART}/conf.d\necho ${quotedWord(setting)} > ${exemptionOf(name)}`;
  }

  /** Records the ID of its environment beside it. */
  async mark(identity: string): Promise<void> {
    await this.shell.run(`mark ${this.name.id}`, `echo ${quotedWord(identity)} > ${this.paths.home}/${IDENTITY}`);
  }

  /** Stops it until it is started, or its host is. @param power whether its processes get no warning */
  async stop({ power }: { readonly power: boolean }): Promise<void> {
    const { name } = this.paths;
    const kill = power ? `systemctl kill --signal=KILL '${name}*.service' || true\n` : '';
    await this.shell.run(`stop ${this.name.id}`, `${kill}systemctl stop ${name}.service`);
  }

  /**
   * @throws QuorateError `QRT-HOST-DISK` when its unit exists without its files, which {@link wipe} never leaves. The
   *   files of another node in their place show that the disk is mounted.
   */
  async state(): Promise<MachineState> {
    const { home, name, watched } = this.paths;
    const unit = `/etc/systemd/system/${name}.service`;
    const script = `if [ ! -e ${home} ] && [ -n "$(ls -d ${dirname(home)}/*/${IDENTITY} 2>/dev/null)" ]; then echo gone
elif [ -z "$(ls -A ${home} 2>/dev/null)" ] && [ -e ${unit} ]; then echo unmounted
elif [ -d ${home} ]; then systemctl is-active ${watched} || true
else echo gone; fi`;
    const { id } = this.name;
    const state = (await this.shell.run(`look at ${id}`, script)).trim();
    if (state !== 'unmounted') return STATES[state] ?? 'unknown';
    throw new QuorateError(
      'QRT-HOST-DISK',
      `${this.shell.host.address} has the unit of ${id}, but not its files in ${home}: a disk may not be mounted`,
      `Mount the disk, then deploy. If its data is lost for good, delete ${unit} on the server instead: a deploy then replaces the node.`,
    );
  }

  /** The end of the journal of its units. */
  async journal(lines: number): Promise<string> {
    const script = `journalctl --quiet -o cat -n ${lines} -u '${this.paths.name}*' || true`;
    return await this.shell.run('read its journal', script);
  }

  /** The end of its engine's log. The engine may write to that directory, so a link in it is not followed. */
  async engineLog(lines: number): Promise<string> {
    const script = `dd if=${this.paths.engineLog} iflag=nofollow,nonblock bs=1M 2>/dev/null | tail -n ${lines} | tail -c 1000000`;
    return await this.shell.run("read its engine's log", script);
  }

  /** A file beside that log; empty when there is none, or only a link. */
  async auditFile(name: string): Promise<Buffer> {
    const path = quotedWord(`${dirname(this.paths.engineLog)}/${name}`);
    // sh does not report a failure within a pipeline, so the mark at the end shows that the file was read.
    const script = `[ -f ${path} ] && [ ! -L ${path} ] || exit 0
{ dd if=${path} iflag=nofollow,nonblock bs=1M status=none && printf ${READ_MARK}; } | gzip -1 | base64`;
    const output = await this.shell.run('read its audit log', script);
    if (output.trim() === '') return Buffer.alloc(0);
    const bytes = await promisify(gunzip)(Buffer.from(output, 'base64'));
    if (bytes.subarray(-READ_MARK.length).toString() === READ_MARK) return bytes.subarray(0, -READ_MARK.length);
    throw new Error(`${this.shell.host.address} could not read ${path} to its end`);
  }

  /** Stops it and deletes all of it, with its data. The caller has to know that this is safe. */
  async wipe(): Promise<void> {
    const { home, name } = this.paths;
    const script = `${LOCK}
cd /etc/systemd/system
if [ -e ${name}.service ] || systemctl --quiet is-active ${name}.service; then
  # A former leader would sleep for ten seconds before it exits, and nothing that the engine could save is kept.
  systemctl stop --no-block ${name}.service
  systemctl kill --signal=KILL ${name}-engine.service 2>/dev/null || true
  systemctl stop ${name}.service
  [ ! -e ${name}.service ] || systemctl --quiet --no-reload disable ${name}.service
  systemctl reset-failed '${name}*' 2>/dev/null || true
fi
rm -f ${name}.service ${name}-* ${exemptionOf(name)}
[ -e ${NEEDRESTART}/needrestart.conf ] || rmdir ${NEEDRESTART}/conf.d ${NEEDRESTART} 2>/dev/null || true
systemctl daemon-reload
rm -rf --one-file-system ${home}
${deleteUsers(name)}
rmdir "$(dirname ${home})" 2>/dev/null || true
sync -f /var/lib /etc`;
    await this.shell.run(`remove ${this.name.id}`, script);
  }
}

/** needrestart reads its files in the order of their names, and another one may replace all overrides. */
function exemptionOf(name: string): string {
  return `${NEEDRESTART}/conf.d/zz-${name}.conf`;
}
