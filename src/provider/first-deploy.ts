import * as z from 'zod';
import { type ClusterSpec, readSpec } from '../cluster/index.js';
import { ClientAccess } from '../drivers/index.js';
import { tryParseJson } from '../lib/index.js';
import { assertNotRunning, type Endpoint } from '../operations/deploy/existing-cluster.js';
import { assertMayBegin, type FirstDeploy } from '../operations/deploy/first-deploy.js';
import { checkStoreIsDurable } from '../operations/deploy/store-check.js';
import { ipOf, PORTS, QuorateError, reasonOf, runOptions } from '../schema/index.js';
import type { quorateCluster } from '../schema/resources/index.js';
import { isDenied } from '../state/index.js';
import type { Deployment } from './deployment.js';
import type { PlanOf } from './framework/index.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

type Context = PlanOf<typeof quorateCluster, Deployment>;

/**
 * Refuses the plan of a first deploy that cannot succeed, before any machine is created for it. Values that are not
 * known yet are checked again before the first node is initialized.
 *
 * @throws QuorateError
 */
export async function checkFirstDeploy(ctx: Context): Promise<void> {
  const { prior, config, provider, warn } = ctx;
  const { environment, name, engine, custody } = config;
  const stack = { environment, name, engine, custody };
  if (prior !== null) return;
  if (typeof environment === 'string') {
    const elsewhere = provider.elsewhere.has(environment);
    await checkStoreIsDurable(provider.environment(environment), { elsewhere, known: false });
    await assertNotRunning(
      provider.environment(environment),
      endpointOf(config, provider.hasVirtualIp.get(environment)),
    );
    await checkFirewalls(ctx, environment);
  }
  if (!isKnownAs<FirstDeploy & { readonly environment: string }>(stack)) return;
  try {
    const credentials = { credentialsId: credentialsOf(config), storageCredentialsId: storageCredentialsOf(config) };
    const isStandby = config.standby_of !== null;
    await assertMayBegin(provider.environment(stack.environment), { ...stack, ...credentials, isStandby });
  } catch (error) {
    if (!isDenied(error)) throw error;
    warn(
      `this identity may plan the first deploy of ${stack.environment}, but not apply it`,
      `It may not open the store that keys are kept in, so whether a deploy can begin was not checked: ${reasonOf(error)}`,
    );
  }
}

const onServers = z.looseObject({
  services: z.looseObject({ port: z.number(), named: z.boolean() }),
  access: z.record(z.string(), z.array(z.string())),
});

/**
 * Compares the stack's clients with the rules that a server's firewall has for their port. A takeover has done that
 * before its deploy.
 *
 * @throws QuorateError `QRT-HOST-FIREWALL`
 */
async function checkFirewalls({ provider, signal, warn }: Context, name: string): Promise<void> {
  const environment = provider.environment(name);
  const machines = provider.run.hostedMachines.filter((one) => one.environment === name);
  if (
    machines.length === 0 ||
    provider.run.hasApplied ||
    runOptions(process.env).inPlace ||
    (await readSpec(environment.store))
  )
    return;
  const { hosting } = await environment.clientAt({ type: 'hosts' });
  const ipOfServer = ({ node_addresses: [first = ''] }: (typeof machines)[number]) => ipOf(first);
  const check = async (machine: (typeof machines)[number]) => {
    const { services, access = {} } = onServers.safeParse(JSON.parse(machine.seed)).data ?? {};
    if (services === undefined) return [];
    const firewall = await hosting
      ?.firewall({ ...machine.login, address: machine.host }, signal)
      .catch((error: unknown) => {
        warn(
          `the firewall of ${machine.host} was not checked`,
          `\`quorate doctor ${name}\` does that. ${reasonOf(error)}`,
        );
      });
    const endpoint = {
      ...services,
      ip: ipOfServer(machine),
      servers: machines.map(ipOfServer),
      listener: machine.listener ?? undefined,
    };
    const clients = firewall && new ClientAccess(firewall, endpoint);
    return clients?.problemsOfNewNode(access).map((one) => ({ ...one, host: machine.host })) ?? [];
  };
  const problems = (await Promise.all(machines.map(check))).flat();
  if (problems.length === 0) return;
  throw new QuorateError(
    'QRT-HOST-FIREWALL',
    problems.map(({ host, problem }) => `${host}: ${problem}`).join('\n'),
    [...new Set(problems.map(({ fix }) => fix))].join('\n'),
  );
}

/** @param isVirtual undefined where the platform creates the endpoint */
function endpointOf(
  { balancer_address: host, port, standby_of }: Context['config'],
  isVirtual?: boolean,
): Endpoint | null {
  if (isVirtual === undefined || typeof host !== 'string' || isUnknown(port) || standby_of !== null) return null;
  return { host, port: port ?? PORTS.api, isVirtual };
}

const seed = z.looseObject({ virtual_ip: z.unknown().optional(), balancer: z.unknown().optional() });

/** Notes how clients will reach the cluster, from the JSON that a planned machine boots with. */
export function noteEndpoint(provider: Deployment, environment: unknown, json: unknown): void {
  if (typeof environment !== 'string' || typeof json !== 'string') return;
  // The machine's create reports what is wrong with a seed.
  const known = seed.safeParse(tryParseJson(json)).data;
  if (known && !known.balancer) provider.hasVirtualIp.set(environment, Boolean(known.virtual_ip));
}

function credentialsOf({ seal }: Context['config']): string | undefined {
  return isKnownAs<ClusterSpec['seal']>(seal) ? seal.options['credentials_id'] : undefined;
}

function storageCredentialsOf({ snapshots }: Context['config']): string | undefined {
  return isKnownAs<ClusterSpec['snapshots']>(snapshots) ? snapshots?.storage?.credentials_id : undefined;
}
