// What a hypervisor does to the servers of a team. Only the files that a deploy changes are saved and reverted.
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import type { Server } from '../platforms/hosts/servers.js';
import type { Team } from '../platforms/hosts/team.js';

const SAVED = '/var/saved';
const DATA = '/var/lib/quorate-services';
const SYSTEM = 'systemd/system passwd group shadow gshadow';

/** Images never change, so links will do. A node is suspended while its own files are copied. */
const SAVE = `set -e
rm -rf ${SAVED}; mkdir ${SAVED}
tar -C /etc -cf ${SAVED}/system.tar ${SYSTEM}
systemctl kill --signal=STOP 'quorate-*-engine.service' 'quorate-*-agent.service'
trap "systemctl kill --signal=CONT 'quorate-*-engine.service' 'quorate-*-agent.service'" EXIT
tar -C ${DATA} --numeric-owner --exclude='prod-*/image' --warning=no-file-ignored -cf ${SAVED}/data.tar .
mkdir ${SAVED}/images; cd ${DATA}; cp -al --parents prod-*/image ${SAVED}/images`;

const RESTORE = {
  system: `rm -r /etc/systemd/system; tar -C /etc -xf ${SAVED}/system.tar`,
  data: `rm -r ${DATA}; cp -al ${SAVED}/images ${DATA}; tar -C ${DATA} --numeric-owner -xf ${SAVED}/data.tar`,
};
type Disk = keyof typeof RESTORE;

/** Takes a snapshot of a running server, in the place of its last one. */
export async function snapshot(team: Team, server: Server): Promise<void> {
  await team.run(server, SAVE);
}

/** Reverts these disks of each server to its snapshot, and boots it. @default both disks */
export async function revert(team: Team, servers: readonly Server[], disks: readonly Disk[] = ['system', 'data']) {
  const script = ['set -e', "systemctl stop 'quorate-*'", ...disks.map((disk) => RESTORE[disk])].join('\n');
  await Promise.all(servers.map((server) => team.run(server, script)));
  await powerCycle(team, servers);
}

/** Replaces a server by a clone of another, which gets its address and its host key. */
export async function clone(team: Team, original: Server, target: Server): Promise<void> {
  const savedOn = async (server: Server) => {
    await team.run(server, `touch /var/${server.name}`);
    const homes = readdirSync(team.rig.dir).map((name) => join(team.rig.dir, name));
    return join(homes.find((home) => existsSync(join(home, 'var', server.name))) ?? 'no machine', SAVED);
  };
  await snapshot(team, original);
  await team.run(target, `rm -rf ${SAVED}`);
  await execa('cp', ['-al', await savedOn(original), await savedOn(target)]);
  await revert(team, [target]);
}

/** Each of the two servers has the other's address until it boots again. */
export async function swapAddresses(team: Team, one: Server, other: Server): Promise<void> {
  const prefix = team.rig.network.split('/')[1];
  const take = (server: Server, { address }: Server) =>
    team.run(
      server,
      `systemctl stop systemd-networkd.socket systemd-networkd; ip -4 address flush dev eth0
      ip address add ${address}/${prefix} dev eth0; ip route replace default via ${team.rig.gateway}`,
    );
  await Promise.all([take(one, other), take(other, one)]);
  await forgetNeighbours(team);
}

export async function powerCycle(team: Team, servers: readonly Server[]): Promise<void> {
  const { rig } = team;
  await Promise.all(servers.map(({ name }) => rig.cutPower(name)));
  await Promise.all(servers.map(({ name }) => rig.powerOn(name).then(() => rig.booted(name))));
  await forgetNeighbours(team);
}

async function forgetNeighbours(team: Team): Promise<void> {
  await Promise.all([...team.servers, team.jump].map((server) => team.run(server, 'ip neighbour flush all')));
}
