import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { type Host, host } from '../schema/index.js';
import type { SynthesisedStack } from '../terraform/synthesis.js';

const withHosts = z.object({
  locals: z.object({ quorate_hosts: z.array(z.object({ address: z.string(), login: z.looseObject({}).optional() })) }),
});

/** The stack omits these when they are null. */
const UNSET = { user: null, port: null, host_key: null, identity_file: null };

/** On a terminal, logs in to the hosts of a stack: Terraform's provider cannot ask for a passphrase or password. */
export async function logInToHosts({ configurationFile }: SynthesisedStack, cwd: string): Promise<void> {
  if (!configurationFile.endsWith('.json')) return;
  const hosts = hostsIn(JSON.parse(await readFile(configurationFile, 'utf8')));
  if (hosts.length === 0) return;
  const { HostShell } = await import('../drivers/index.js');
  const { findProjectDir } = await import('../environment/project.js');
  await HostShell.logInFirst(hosts, findProjectDir(cwd));
}

/** The hosts of a synthesized stack. */
export function hostsIn(configuration: unknown): Host[] {
  const listed = withHosts.safeParse(configuration).data?.locals.quorate_hosts ?? [];
  return listed.flatMap(({ address, login }) => host.safeParse({ ...UNSET, ...login, address }).data ?? []);
}
