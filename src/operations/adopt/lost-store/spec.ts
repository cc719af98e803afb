// The configuration of the last deploy, from the stack and the nodes. Both must agree: no review sees this command.
import * as z from 'zod';
import { type ClusterSpec, identityOf, nodeConfigurationOf } from '../../../cluster/index.js';
import { namesOfAll } from '../../../custody/index.js';
import { certificatesIn, digestOf, ipOf, QuorateError } from '../../../schema/index.js';
import { configSchema, quorateCluster } from '../../../schema/resources/index.js';
import { plannedStack } from '../preflight/stack.js';
import { type FoundNode, newestConfigured } from './nodes.js';

const synthesized = z.object({ resource: z.object({ quorate_cluster: z.object({ cluster: z.looseObject({}) }) }) });
/** The nodes cannot confirm these, so they are left to the next deploy. Nothing is removed from the engine. */
const UNCONFIRMED = { policies: {}, auth_methods: {}, hook: null, standby_of: null, deletion_protection: true };

/**
 * @param configuration the synthesized stack
 * @throws QuorateError `QRT-ADOPT` when a node is missing, or differs from the stack
 */
export function recoveredSpec(configuration: unknown, nodes: readonly FoundNode[]): ClusterSpec {
  const stack = plannedStack(configuration);
  const newest = newestConfigured(nodes);
  if (!newest) throw refused('its nodes were never part of a cluster', 'Remove them from the servers, and deploy.');
  if (nodes.some(({ takeovers }) => takeovers > 0)) {
    const fix = 'Restore a snapshot: see "Recover a lost store or state" in the manual.';
    throw refused('only the store recorded which nodes are stale after its failover to non-voters', fix);
  }
  const members = newest.configuration.peers.map(({ id, address }) => {
    const node = nodes.find(({ identity }) => identity.machine_id === id);
    const server = stack.servers.find(({ addresses }) => addresses.includes(address));
    if (node && server) return { ...node, server };
    throw refused(`its node ${id} is on none of the stack's servers`, `The stack has to list ${ipOf(address)}.`);
  });
  const bySlot = (value: (member: (typeof members)[number]) => object) =>
    Object.fromEntries(members.map((member) => [member.identity.slot, value(member)]));
  const spec = configSchema(quorateCluster.attributes).parse({
    ...synthesized.parse(configuration).resource.quorate_cluster.cluster,
    ...UNCONFIRMED,
    members: bySlot(({ identity }) => ({ ...identity, version: newest.configuration.engine.version })),
    hosts: bySlot(({ server }) => ({ address: server.host.address, node_addresses: server.addresses })),
  });
  const differences = [
    ...differing(newest.configuration, nodeConfigurationOf(spec, newest.identity.machine_id, { secondLeads: false })),
    ...members.flatMap(({ identity: { services }, server: { listener } }) =>
      differing(
        {
          port: services?.port,
          audit_files: services?.audit_files ?? [],
          listener: services?.listener,
          loopback_listener: services?.loopback_listener,
        },
        { port: stack.port, audit_files: stack.audit_files, listener, loopback_listener: stack.loopback_listener },
      ),
    ),
    ...droppedNetworks(newest, stack.admitted),
    ...droppedNames(newest, spec),
  ];
  if (differences.length === 0) return spec;
  throw refused(
    `the stack is not the one that was deployed:\n  ${[...new Set(differences)].join('\n  ')}`,
    'Check out the stack of the last deploy, or edit this one to match the nodes.',
  );
}

function differing(found: Readonly<Record<string, unknown>>, wanted: Readonly<Record<string, unknown>>): string[] {
  const shown = (value: unknown) => JSON.stringify(value) ?? 'none';
  return Object.keys({ ...found, ...wanted })
    .filter((name) => digestOf(found[name] ?? null) !== digestOf(wanted[name] ?? null))
    .map((name) => `${name}: the nodes have ${shown(found[name])}, and the stack ${shown(wanted[name])}`);
}

function droppedNetworks({ identity: { access } }: FoundNode, admitted: readonly string[]): string[] {
  const dropped = [...(access?.balancers ?? []), ...(access?.operators ?? [])].filter((one) => !admitted.includes(one));
  return dropped.map((network) => `clients, operators: the nodes also admit ${network}`);
}

function droppedNames({ identity, certificate }: FoundNode, spec: ClusterSpec): string[] {
  const wanted = namesOfAll([identityOf(spec, identity)]);
  const names = certificatesIn(certificate)[0]?.subjectAltName?.split(', ') ?? [];
  return names
    .map((entry) => entry.slice(entry.indexOf(':') + 1))
    .filter((name) => !wanted.includes(name))
    .map((name) => `names: the nodes also have ${name}`);
}

function refused(reason: string, fix: string): QuorateError {
  return new QuorateError('QRT-ADOPT', `the store cannot be rebuilt, because ${reason}`, `${fix} Nothing was changed.`);
}
