import * as z from 'zod';
import { HostShell, lackedByHost } from '../../drivers/index.js';
import { openEnvironment } from '../../environment/index.js';
import { architecture, hostLogin, QuorateError, reasonOf, USUAL_ARCHITECTURE } from '../../schema/index.js';
import { type Finding, fail, ok, type Surroundings, warn } from './finding.js';

const declared = z.object({
  address: z.string(),
  node_addresses: z.array(z.ipv4()),
  login: hostLogin.extend({
    host_key: hostLogin.shape.host_key.default(null),
    identity_file: hostLogin.shape.identity_file.default(null),
  }),
});
const seed = z.object({ virtual_ip: z.object({ address: z.string() }).optional() });
const synthesised = z.object({
  locals: z.object({ quorate_hosts: z.array(declared) }),
  resource: z.object({
    quorate_hosted_machine: z.object({
      machines: z.object({
        architecture: architecture.default(USUAL_ARCHITECTURE),
        environment: z.string(),
        seed: z.string(),
      }),
    }),
  }),
});

/** Logs in to every host of the stack and finds what it lacks, as a deploy does. Empty for a stack without hosts. */
export async function checkHosts({ configuration, project }: Surroundings): Promise<readonly Finding[]> {
  const stack = synthesised.safeParse(configuration).data;
  if (stack === undefined) return [];
  const { machines } = stack.resource.quorate_hosted_machine;
  const { hosting } = await openEnvironment(project, machines.environment).siteAt({ type: 'hosts' });
  const virtual = seed.parse(JSON.parse(machines.seed)).virtual_ip?.address;
  const check = async ({ address, login, node_addresses: addresses }: z.infer<typeof declared>): Promise<Finding[]> => {
    const name = `host ${address}`;
    try {
      const needs = { architecture: machines.architecture, addresses };
      const lacked = await HostShell.on({ ...login, address }, { project, patient: true }, (shell) =>
        lackedByHost(shell, needs),
      );
      if (lacked.length > 0) return lacked.map(({ lacks, cure }) => fail(name, lacks, cure));
      await hosting?.assertFree({ ...login, address }, { nodes: addresses, virtual });
      const fit = `can run a node on ${addresses.join(' and ')}`;
      if (addresses.length > 1) return [ok(name, fit)];
      return [
        warn(
          name,
          `${fit}, but not a second one during an upgrade`,
          'A second address in `nodeAddresses` enables blue/green upgrades.',
        ),
      ];
    } catch (error) {
      return [
        error instanceof QuorateError
          ? fail(name, error.message, error.cure)
          : fail(name, reasonOf(error), 'Try it with ssh.'),
      ];
    }
  };
  return (await Promise.all(stack.locals.quorate_hosts.map(check))).flat();
}
