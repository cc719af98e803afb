// What can go wrong on one server. The same faults strike Quorate's nodes and a bare engine.
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Rig } from '../stock/rig.js';
import { hold, type Undo } from '../troubles/host.js';
import { until } from '../until.js';
import { CAN_MOVE_CLOCKS, moveClock } from './clock.js';

/** A server of a rig, and where its engine is. */
export interface Patient {
  readonly rig: Rig;
  readonly name: string;
  /** The mount point of the disk with the engine's data and its audit log. */
  readonly disk: string;
  /** Shell patterns. */
  readonly auditLog: string;
  readonly unit: string;
  readonly clusterPorts: readonly number[];
}

export interface ServerFault {
  readonly name: string;
  readonly cause: (server: Patient) => Promise<Undo>;
  /** The codes of which `status` has to list one first. */
  readonly codes: readonly string[];
  /**
   * What becomes of the leader's server. `cured` is `replaced`, and the restart of its engine ends the fault. `elected` is
   * Raft's own work.
   */
  readonly leader: 'replaced' | 'cured' | 'elected' | 'stays';
  readonly possible?: boolean;
}

/** Gives a server a disk of 2 GB at this path, also after a reboot. */
export async function attachDisk(rig: Rig, name: string, path: string): Promise<void> {
  const script = `set -e
mkdir -p ${path}
truncate -s 2G /var/disk.img
mkfs.ext4 -q -m 0 -N 20000 /var/disk.img
echo '/var/disk.img ${path} ext4 loop 0 0' >> /etc/fstab
systemctl daemon-reload
mount ${path}`;
  await rig.run(name, script);
}

/** A fault that one script causes, and another one ends. */
function scripted(scripts: (server: Patient) => readonly [begin: string, end: string]): ServerFault['cause'] {
  return async (server) => {
    const [begin, end] = scripts(server);
    await server.rig.run(server.name, begin);
    return async () => void (await server.rig.run(server.name, end));
  };
}

/** The server's processes with one of these names, by their ids on this host. */
async function processesOn({ rig, name }: Patient): Promise<(names: RegExp) => number[]> {
  const namespace = await rig.run(name, 'readlink /proc/1/ns/pid');
  const matches = (pid: string, names: RegExp) => {
    try {
      return readlinkSync(`/proc/${pid}/ns/pid`) === namespace && names.test(readlinkSync(`/proc/${pid}/exe`));
    } catch {
      return false;
    }
  };
  return (names) =>
    readdirSync('/proc')
      .filter((pid) => matches(pid, names))
      .map(Number);
}

const INIT = /\/systemd$/;

/** ext4 stops taking writes after an error, until it is mounted again. */
async function abortDisk({ rig, name, disk }: Patient): Promise<Undo> {
  await rig.run(name, `mount -o remount,abort ${disk}`);
  return async () => {
    await rig.cutPower(name);
    await rig.powerOn(name);
    await rig.booted(name);
    // Otherwise the next server's reboot could take the last copy of the peer seal's key.
    const hasKeys = '! ls -d /run/quorate-*/keys || ls /run/quorate-*/keys/keys.json';
    await until(`${name} has the key of the seal`, () => rig.run(name, hasKeys).catch((error) => ({ not: error })));
  };
}

/** The disk is thawed through a descriptor, also if the test is killed and its servers are gone. */
async function freezeDisk(server: Patient): Promise<Undo> {
  await server.rig.run(server.name, `mountpoint ${server.disk}`);
  const [init] = (await processesOn(server))(INIT);
  const freeze = 'exec 3< "$1" && fsfreeze --freeze /proc/self/fd/3';
  return await hold(freeze, 'fsfreeze --unfreeze /proc/self/fd/3', `/proc/${init}/root${server.disk}`);
}

/**
 * Limits the server's memory, and fills shared memory until the kernel has killed the engine. It is then freed, because the
 * kernel would not spare a container's systemd.
 */
async function exhaustMemory(server: Patient): Promise<Undo> {
  const find = await processesOn(server);
  const groups = readFileSync(`/proc/${find(INIT)[0]}/cgroup`, 'utf8');
  const group = /quorate-rig[\d-]+/.exec(groups)?.[0] ?? 'none';
  const isUnified = existsSync('/sys/fs/cgroup/cgroup.controllers');
  const limit = join(
    '/sys/fs/cgroup',
    ...(isUnified ? [group, 'memory.max'] : ['memory', group, 'memory.limit_in_bytes']),
  );
  const restore = await hold('before=$(cat "$1") && echo 700M > "$1"', 'echo "$before" > "$1"', limit);
  const filler = `engine=$(systemctl show -P MainPID '${server.unit}')
echo 1000 > /proc/$engine/oom_score_adj
for piece in $(seq 100); do [ -e /proc/$engine/exe ] && fallocate -l 8M /run/filler/$piece || break; done
rm /run/filler/[0-9]*
sleep infinity`;
  await server.rig.run(
    server.name,
    `mount --mkdir -t tmpfs -o size=1G none /run/filler
cat > /run/filler/script <<'END'\n${filler}\nEND
systemd-run --quiet --collect --unit filler -p OOMScoreAdjust=-1000 sh /run/filler/script`,
  );
  return async () => {
    await restore();
    await server.rig.run(server.name, 'systemctl stop filler; umount /run/filler');
  };
}

/** Moves the clocks of the engine and the agent, also of those that start later. */
function jumpClock(seconds: number): ServerFault['cause'] {
  return async (server) => {
    const find = await processesOn(server);
    const moved = new Set<number>();
    const tryToMove = (pid: number, by: number) => {
      if (existsSync(`/proc/${pid}/exe`)) moveClock(pid, by);
    };
    const follow = () => {
      for (const pid of find(/\/(node|bao|vault)$/).filter((one) => !moved.has(one))) {
        tryToMove(pid, seconds);
        moved.add(pid);
      }
    };
    follow();
    const timer = setInterval(follow, 500);
    return async () => {
      clearInterval(timer);
      for (const pid of moved) tryToMove(pid, 0);
    };
  };
}

/** As the engine's user, because root may lack the capability for the limits of others. */
const limitOpenFiles = ({ unit }: Patient, limit: string) => `pid=$(systemctl show -P MainPID '${unit}')
most=$(awk '/open files/ { print $5 }' /proc/$pid/limits)
id() { awk "/^$1:/"' { print $2 }' /proc/$pid/status; }
setpriv --reuid $(id Uid) --regid $(id Gid) --clear-groups prlimit --pid $pid --nofile=${limit}:`;

export const OPEN_FILES: ServerFault = {
  name: 'the engine runs out of file descriptors',
  // An engine that is being restarted needs no repair.
  cause: scripted((server) => [
    limitOpenFiles(server, '3'),
    `${limitOpenFiles(server, '$most')} || [ ! -e /proc/$pid/exe ]`,
  ]),
  codes: ['QRT-NO-CONNECTIONS'],
  leader: 'cured',
};

export const SERVER_FAULTS: readonly ServerFault[] = [
  {
    name: 'the disk is full',
    cause: scripted(({ disk }) => [
      `fallocate -l 2G ${disk}/.filler; cat /dev/zero >> ${disk}/.filler; true`,
      `rm ${disk}/.filler`,
    ]),
    codes: ['QRT-DISK-UNWRITABLE'],
    leader: 'replaced',
  },
  { name: 'the disk is read-only', cause: abortDisk, codes: ['QRT-DISK-UNWRITABLE'], leader: 'replaced' },
  { name: 'the disk hangs', cause: freezeDisk, codes: ['QRT-DISK-HANGS'], leader: 'replaced' },
  {
    name: 'the disk runs out of inodes',
    cause: scripted(({ disk }) => [
      `mkdir ${disk}/.many && cd ${disk}/.many && seq 20000 | xargs touch 2> /dev/null; true`,
      `rm -r ${disk}/.many`,
    ]),
    codes: ['QRT-NODE-INODES'],
    leader: 'stays',
  },
  {
    name: 'the audit log is immutable',
    // A standby of Vault has no such file yet.
    cause: scripted(({ auditLog }) => {
      const change = (flag: string) => `cd ${dirname(auditLog)} && chattr ${flag} . $(ls ${auditLog} 2> /dev/null)`;
      return [change('+i'), change('-i')];
    }),
    codes: ['QRT-AUDIT-LOG'],
    leader: 'replaced',
  },
  OPEN_FILES,
  {
    name: 'a firewall closes the cluster port',
    cause: scripted(({ clusterPorts }) => [
      `$(ls /usr/sbin/nft /var/lib/quorate-services/*/nft/nft 2> /dev/null | head -n 1) 'table ip sick { chain input { type filter hook input priority 0; tcp dport { ${clusterPorts.join(', ')} } drop; }; }'`,
      '$(ls /usr/sbin/nft /var/lib/quorate-services/*/nft/nft 2> /dev/null | head -n 1) delete table ip sick',
    ]),
    codes: ['QRT-HOST-FIREWALL', 'QRT-PATH-BLOCKED'],
    leader: 'replaced',
  },
  {
    name: 'the clock jumps ten minutes ahead',
    cause: jumpClock(600),
    codes: ['QRT-CLOCK-SKEW'],
    leader: 'replaced',
    possible: CAN_MOVE_CLOCKS,
  },
  {
    name: 'the clock jumps a day back',
    cause: jumpClock(-86_400),
    codes: ['QRT-CLOCK-SKEW'],
    leader: 'replaced',
    possible: CAN_MOVE_CLOCKS,
  },
  { name: 'memory is exhausted', cause: exhaustMemory, codes: ['QRT-RESTARTS', 'QRT-NODE-MEMORY'], leader: 'elected' },
];

export const NODES_DISK = '/var/lib/quorate-services';

/** A server with one of Quorate's nodes. */
export function withNode(rig: Rig, name: string): Patient {
  const auditLog = `${NODES_DISK}/*/home/logs/audit.log`;
  return { rig, name, disk: NODES_DISK, auditLog, unit: 'quorate-*-engine.service', clusterPorts: [8211, 8221] };
}
