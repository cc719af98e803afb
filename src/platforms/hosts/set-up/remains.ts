// What a restore from kits finds on the stack's servers.
import { HostShell, nodesOnHost } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';
import { type Host, hasPortBlock, ipOf, PORTS, sharedDirectory } from '../../../schema/index.js';
import { isOnServer } from '../../../state/index.js';
import { hostsIn, outsideHostsIn } from '../../declared.js';
import type { LostStack, Remains } from '../../platform.js';
import { isOnHost } from './service-layout.js';
import { onBackupServer } from './stored-copies.js';

const ANSWER_S = 3;

export function remainsOnServers({ project, name, configuration }: LostStack): Remains {
  const servers = hostsIn(configuration);
  const { operations, backup } = outsideHostsIn(configuration);
  const addresses = servers.map(({ address }) => address).join(', ');
  let loggedIn: Promise<void> | undefined;
  const on = async <T>(host: Host, work: (shell: HostShell) => Promise<T>) => {
    loggedIn ??= HostShell.logInFirst(servers, project, operations ? [operations] : []);
    await loggedIn;
    return await HostShell.on(host, { project }, work);
  };
  return {
    steps: {
      machines: `create empty nodes on ${addresses}${backup ? `, with a new key for ${backup.address}` : ''}`,
      service:
        operations && `${operations.address} gets the store, the state, and the service, with sudo on every server`,
    },
    backups: async (clusterId) => {
      if (!backup) return null;
      await HostShell.logInFirst([backup], project);
      return onBackupServer(backup, project, name, clusterId);
    },
    findStore: async (recorded) => {
      if (!operations) return null;
      // Root also sees a store whose group the operator is not in.
      const dir = `${sharedDirectory(name)}/store`;
      const script = `[ ! -e ${dir}/cluster/spec ] || echo found`;
      const exists = (await on(operations, (shell) => shell.run('look for the store', script))) !== '';
      const isRecorded = isOnServer(recorded) && recorded.directory === dir && isOnHost(recorded, operations, name);
      return exists || isRecorded ? { location: `${operations.address}:${dir}`, exists } : null;
    },
    // A firewall may hide a node from the new servers, or from SSH, so both ask.
    findNodes: async (members, created) => {
      const ask = (host: Host) => on(host, (shell) => oldNodesSeenBy(shell, name, members, created));
      const [like] = servers;
      const onOld = like ? members.map((address) => ask({ ...like, address, host_key: null }).catch(() => [])) : [];
      return (await Promise.all([...servers.map(ask), ...onOld])).flat();
    },
  };
}

/** The server's own address if it has an old node, and those of the members that answer it. */
async function oldNodesSeenBy(shell: HostShell, name: string, members: readonly string[], created: readonly string[]) {
  const own = (await nodesOnHost(shell)).filter(
    ({ environment, address }) => environment === name && hasPortBlock(address),
  );
  const connect = `timeout ${ANSWER_S} bash -c 'exec 3<> "/dev/tcp/$0/${PORTS.probe}" && echo "$0"'`;
  const script = `${members.map((one) => `${connect} ${quotedWord(one)} 2> /dev/null &`).join('\n')}\nwait`;
  const answering = (await shell.run('look for old nodes', script)).split('\n').filter(Boolean);
  return own.some(({ address }) => !created.includes(ipOf(address))) ? [shell.host.address, ...answering] : answering;
}
