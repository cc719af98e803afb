import { json } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import * as z from 'zod';
import { readSpec } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { httpRequest } from '../../lib/index.js';
import { isRemote, type Site } from '../../platforms/index.js';
import { PORTS, QuorateError } from '../../schema/index.js';
import { missingStore } from '../../state/index.js';

const ANSWER_MS = 3_000;
const health = z.object({ initialized: z.boolean(), sealed: z.boolean() });

/** Where clients will reach a new cluster on servers of the user's. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** Whether the nodes will take the address for themselves. */
  readonly isVirtual: boolean;
}

/**
 * Before a first deploy, checks that the environment is not running already.
 *
 * @param endpoint null where the platform creates it, and for standby machines, which initialize no cluster
 * @throws QuorateError `QRT-STORE-MISSING`, or `QRT-ADDRESS-IN-USE` when another cluster has the virtual IP address
 */
export async function assertNotRunning(environment: Environment, endpoint: Endpoint | null): Promise<void> {
  if (await readSpec(environment.store)) return;
  const deployed = (await environment.driver.list(environment.name)).filter(({ identity }) => identity !== undefined);
  const running = [
    ...deployed.map(({ id }) => id),
    ...((await (await environment.platformClient()).unrecorded?.()) ?? []),
  ];
  if (running.length > 0) {
    const ifLost = (await isRemote(environment))
      ? undefined
      : `\`quorate down ${environment.name}\` stops them and discards their data; to keep it, first follow "Recover a lost store or state" in the manual`;
    throw missingStore(environment, `its machines ${running.join(', ')} are running`, ifLost);
  }
  if (endpoint === null) return;
  const issuers = await issuersAt(endpoint);
  if (issuers === null) return;
  const owner = issuers.map((issuer) => /^Quorate (\S+) (?:renewals|server authority)/.exec(issuer)?.[1]).find(Boolean);
  if (owner === environment.name) throw missingStore(environment, `its cluster answers at ${endpoint.host}`);
  // A name or a load balancer may still lead to the cluster that the new one is to replace.
  if (!endpoint.isVirtual) return;
  throw new QuorateError(
    'QRT-ADDRESS-IN-USE',
    `${owner ? `the environment ${owner}` : 'another cluster'} answers at ${endpoint.host}, which a new cluster would take over as its virtual IP address`,
    `Nothing was changed. ${owner ? `To rename ${owner}, run \`quorate rename ${owner} ${environment.name}\`. ` : ''}Give a new cluster an unused address. If this is your cluster, get its store from whoever deployed it.`,
  );
}

/**
 * Before the first deploy to a cloud, checks that it has no machines of this environment. A cloud that cannot be asked
 * is left to the preflight.
 *
 * @throws QuorateError `QRT-STORE-MISSING`
 */
export async function assertNoMachinesAt(environment: Environment, location: Site): Promise<void> {
  if ((await isRemote(environment)) || (await readSpec(environment.store))) return;
  const machines = await environment
    .clientAt(location)
    .then((client) => client.machines())
    .catch(() => []);
  if (machines.length > 0)
    throw missingStore(environment, `it has the machines ${machines.map(({ id }) => id).join(', ')}`);
}

/**
 * The issuers in the certificate chain of the engine at an endpoint; null when none answers. A proxy may accept
 * connections to any address, so only an engine's own health report counts. No credential is sent.
 */
async function issuersAt({ host, port }: Endpoint): Promise<readonly string[] | null> {
  const options = { protocol: 'https:', host, port, path: '/v1/sys/health', rejectUnauthorized: false, agent: false };
  try {
    const answer = await httpRequest({ ...options, signal: AbortSignal.timeout(ANSWER_MS) });
    const chain = new Set([(answer.socket as TLSSocket).getPeerCertificate(true)]);
    for (const { issuerCertificate } of chain) if (issuerCertificate) chain.add(issuerCertificate);
    return health.safeParse(await json(answer)).success ? [...chain].map(({ issuer }) => String(issuer?.CN)) : null;
  } catch {
    return null;
  }
}

const cluster = z.object({
  balancer_address: z.string().regex(/^[\w.-]+$/),
  port: z.number().default(PORTS.api),
  standby_of: z.undefined().optional(),
});
const machines = z.record(z.string(), z.object({ identity: z.string().optional(), seed: z.string().optional() }));
const synthesised = z.object({
  resource: z.object({
    quorate_cluster: z.object({ cluster }),
    quorate_stock_machine: machines.default({}),
    quorate_hosted_machine: machines.default({}),
  }),
});

/** The endpoint of a new cluster on the user's own servers, if the stack specifies it literally. */
export function endpointOf(configuration: unknown): Endpoint | null {
  const resource = synthesised.safeParse(configuration).data?.resource;
  const [machine] = Object.values({ ...resource?.quorate_stock_machine, ...resource?.quorate_hosted_machine });
  if (!resource || !machine) return null;
  const { balancer_address: host, port } = resource.quorate_cluster.cluster;
  return { host, port, isVirtual: (machine.identity ?? machine.seed ?? '').includes('virtual_ip') };
}
