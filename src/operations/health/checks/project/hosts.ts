import * as z from 'zod';
import {
  allowlistRisk,
  blockedSources,
  firewallCommands,
  firewallFix,
  HostShell,
  hostProblems,
  missingNft,
  readInventory,
  rejectedRedirect,
  ServerSystem,
  swapRisks,
  unnamedUsersRisk,
} from '../../../../drivers/index.js';
import { openEnvironment } from '../../../../environment/index.js';
import {
  architecture,
  hasPortBlock,
  hostLogin,
  ipOf,
  type KeyWrapping,
  keyWrapping,
  nodeAddress,
  USUAL_ARCHITECTURE,
} from '../../../../schema/index.js';
import type { Check } from '../../check.js';
import { type Finding, isError, ok } from '../../finding.js';
import type { ProjectObservation } from '../../project.js';
import { automaticReboots } from './automatic-reboots.js';
import { failure, onServer, unreachable, warning } from './problems.js';

const { user, port, host_key, identity_file } = hostLogin.shape;
const declared = z.object({
  address: z.string(),
  node_addresses: z.array(nodeAddress),
  login: z.object({
    user: user.default(null),
    port: port.default(null),
    host_key: host_key.default(null),
    identity_file: identity_file.default(null),
  }),
});
type Declared = z.infer<typeof declared>;

const seed = z.object({
  virtual_ip: z.object({ address: z.string() }).optional(),
  services: z.object({ port: z.number() }).optional(),
  access: z.record(z.string(), z.array(z.string())).default({}),
});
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

const withWrapping = z.object({
  resource: z.object({
    quorate_cluster: z.object({ cluster: z.object({ seal: z.object({ options: keyWrapping }) }) }),
  }),
});

/** The hardware that the stack's peer seal uses; undefined for none. */
export function wrappingIn(configuration: unknown): KeyWrapping | undefined {
  return withWrapping.safeParse(configuration).data?.resource.quorate_cluster.cluster.seal.options;
}

type LogIn = <T>(host: Declared, work: (shell: HostShell) => Promise<T>) => Promise<T>;

/** Logs in to every host of the stack and finds what it is missing, as a deploy does. */
export const hosts: Check<'project'> = { name: 'hosts', observes: 'project', run: examineHosts };

async function examineHosts({ configuration, project }: ProjectObservation): Promise<readonly Finding[]> {
  const stack = synthesised.safeParse(configuration).data;
  if (stack === undefined) return [];
  const { machines } = stack.resource.quorate_hosted_machine;
  const all = stack.locals.quorate_hosts;
  const { hosting } = await openEnvironment(project, machines.environment).clientAt({ type: 'hosts' });
  const { virtual_ip, services, access } = seed.parse(JSON.parse(machines.seed));
  const wrapping = wrappingIn(configuration);
  const logIn: LogIn = ({ login, address }, work) =>
    HostShell.on({ ...login, address }, { project, patient: true }, work);
  const reboots = new Map(all.map(({ address }): [string, string | null] => [address, null]));
  const examine = async (host: Declared): Promise<Finding[]> => {
    const { address, login, node_addresses: addresses } = host;
    const onHost = (finding: Finding) => onServer('host', address, finding);
    const needs = { architecture: machines.architecture, addresses, port: services?.port, wrapping };
    const missing = await logIn(host, async (shell) => {
      const found = await hostProblems(shell, needs);
      return found.length === 0 && services ? await checkNft(shell) : found;
    });
    const risks = await logIn(host, (shell) => checkRisks(shell, machines.environment, services !== undefined));
    if (missing.length > 0) return [...missing.map(({ problem, fix }) => onHost(failure(problem, fix))), ...risks];
    await hosting?.assertFree({ ...login, address }, { nodes: addresses, virtual: virtual_ip?.address });
    const fit = `can run a node on ${addresses.join(' and ')}${wrapping ? `, with its ${wrapping.wrap.toUpperCase()}` : ''}`;
    reboots.set(address, await logIn(host, (shell) => new ServerSystem(shell).automaticReboot()));
    if (addresses.length > 1) return [onHost(ok(fit)), ...risks];
    const fix = 'A second address in `nodeAddresses` enables blue/green upgrades.';
    return [onHost(warning(`${fit}, but not a second one during an upgrade`, fix)), ...risks];
  };
  const found = await Promise.all(
    all.map((host) => examine(host).catch((error: unknown) => [onServer('host', host.address, unreachable(error))])),
  );
  const fit = all.filter((host, at) => host.node_addresses.some(hasPortBlock) && !found[at]?.some(isError));
  return [
    ...found.flat(),
    ...automaticReboots(machines.environment, reboots),
    ...(await checkFirewalls(fit, all, Object.values(access).flat(), services?.port, logIn)),
  ];
}

/** What may harm a node or its server later. */
async function checkRisks(shell: HostShell, environment: string, runsServices: boolean): Promise<Finding[]> {
  const inventory = await readInventory(shell, environment);
  const risks = {
    swap: await swapRisks(shell),
    accounts: [unnamedUsersRisk(inventory, environment) ?? []].flat(),
    fapolicyd: runsServices ? [allowlistRisk(inventory) ?? []].flat() : [],
  };
  return Object.entries(risks).flatMap(([topic, found]) =>
    found.map(({ problem, fix }) => onServer(topic, shell.host.address, warning(problem, fix))),
  );
}

const NOTE_AFTER_MS = 2_000;

async function checkNft(shell: HostShell): ReturnType<typeof missingNft> {
  const note = () => process.stderr.write(`checking the package mirror of ${shell.host.address} …\n`);
  const slow = process.stderr.isTTY ? setTimeout(note, NOTE_AFTER_MS) : undefined;
  return await missingNft(shell).finally(() => clearTimeout(slow));
}

const ipOfHost = ({ node_addresses: [first = ''] }: Declared) => ipOf(first);

/**
 * Whether the servers that can be logged in to reach each other, and which rules their firewalls still need.
 *
 * @param networks of clients, operators and further members
 */
async function checkFirewalls(
  fit: readonly Declared[],
  all: readonly Declared[],
  networks: readonly string[],
  clientPort: number | undefined,
  logIn: LogIn,
): Promise<readonly Finding[]> {
  const others = (host: Declared, among: readonly Declared[]) => among.filter((one) => one !== host);
  // A source that fails reports that in its own check.
  const asSource = (host: Declared) => ({
    ip: ipOfHost(host),
    shell: { run: (what: string, script: string) => logIn(host, (shell) => shell.run(what, script)).catch(() => '') },
  });
  const check = async (host: Declared, shell: HostShell): Promise<Finding> => {
    const sources = [...others(host, all).map(ipOfHost), ...networks];
    const rejected = await rejectedRedirect(shell, clientPort);
    if (rejected) return failure(rejected.problem, rejected.fix);
    const blocked = await blockedSources({ ip: ipOfHost(host), shell }, others(host, fit).map(asSource));
    if (blocked.length > 0) {
      const message = `${blocked.join(' and ')} cannot connect to the ports of its nodes`;
      return failure(message, await firewallFix(shell, sources));
    }
    const { firewall, commands = [] } = (await firewallCommands(shell, sources)) ?? {};
    if (commands.length === 0) return ok('the other servers can connect to the ports of its nodes');
    const message = `${firewall} has no rule for some servers or clients`;
    return warning(message, `Unless broader rules admit them, run as root:\n${commands.join('\n')}`);
  };
  const found = fit.map(async (host) => {
    const finding = await logIn(host, (shell) => check(host, shell)).catch(unreachable);
    return onServer('firewall', host.address, finding);
  });
  return await Promise.all(found);
}

export const CHECKS = [hosts];
