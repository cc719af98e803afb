import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { hasTerminal } from '../lib/index.js';
import type { HostsSite } from '../schema/index.js';
import type { SynthesisedStack } from '../terraform/synthesis.js';

const withMachines = z.object({
  resource: z.object({ quorate_hosted_machine: z.object({ machines: z.object({ environment: z.string() }) }) }),
});

/** On a terminal, logs in to the hosts of a stack: Terraform's provider cannot ask for a passphrase or password. */
export async function logInToHosts({ configurationFile }: SynthesisedStack, cwd: string): Promise<void> {
  if (!hasTerminal() || !configurationFile.endsWith('.json')) return;
  const configuration: unknown = JSON.parse(await readFile(configurationFile, 'utf8'));
  const { hostsIn, outsideHostsIn } = await import('../platforms/index.js');
  const hosts = hostsIn(configuration);
  if (hosts.length === 0) return;
  const { HostShell } = await import('../drivers/index.js');
  const { findProjectDir, openEnvironment } = await import('../environment/index.js');
  const project = findProjectDir(cwd);
  const outside = Object.values(outsideHostsIn(configuration)).flatMap((one) => one ?? []);
  await HostShell.logInFirst(hosts, project, outside);
  const name = withMachines.safeParse(configuration).data?.resource.quorate_hosted_machine.machines.environment;
  if (name === undefined) return;
  const site: HostsSite = { type: 'hosts', services: true };
  // This logs in to the hosts that have a node, which the stack may no longer list. The plan reports a broken store.
  await openEnvironment(project, name)
    .clientAt(site)
    .catch(() => undefined);
}
