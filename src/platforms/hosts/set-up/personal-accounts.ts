// A person's own accounts on the servers. Quorate did not create them and does not change them, but it waits for their end.
import { dirname } from 'node:path';
import { HostShell } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';
import { type Host, visible } from '../../../schema/index.js';
import { MachineRegistry } from '../../machine-registry.js';
import type { ServicePlacement, SetUpContext } from '../../platform.js';
import { onHost } from './accounts.js';

/** The operations host, and the servers that have a node. */
export async function serversOf({ environment }: SetUpContext, service?: ServicePlacement): Promise<readonly Host[]> {
  const machines = await new MachineRegistry(environment.store).all();
  const servers = machines.flatMap(({ host, released }) => (host && !released ? host : []));
  await HostShell.logInFirst(servers, dirname(environment.paths.root));
  const hosts = service ? [service.host, ...servers] : servers;
  return [...new Map(hosts.map((host) => [host.address, host])).values()];
}

/** One task for each account with one of these names that has not expired, or still runs processes. Changes nothing. */
export async function openAccounts(
  context: SetUpContext,
  hosts: readonly Host[],
  names: readonly string[],
): Promise<readonly string[]> {
  // The eighth field of the shadow file has the day of the expiry. A system account is no person's.
  const script = `for name in ${names.map(quotedWord).join(' ')}; do
  uid=$(id -u -- "$name" 2> /dev/null) && [ "$uid" -ge 1000 ] || continue
  expiry=$(getent shadow -- "$name" | cut -d : -f 8)
  if [ "\${expiry:-0}" -le 0 ] || [ "$expiry" -gt $(($(date +%s) / 86400)) ] || stat -c %u /proc/[0-9]* 2> /dev/null | grep -qx "$uid"
  then echo "$name"; fi
done`;
  const tasks: string[] = [];
  for (const host of hosts) {
    const found = await onHost(context, host, (shell) => shell.run('look for their accounts', script));
    for (const name of new Set(found.split('\n').filter(Boolean).map(visible)))
      tasks.push(
        `Close the account ${name} on ${host.address}: \`sudo usermod --expiredate 1 ${name}\`, and end its processes.`,
      );
  }
  return tasks;
}
