import { isIP } from 'node:net';
import type { JsonGeneralNames } from '@peculiar/x509';
import { ipOf } from '../schema/index.js';
import type { EnrolledIdentity } from './signer.js';

/**
 * The DNS name that is in the certificate of every node of a cluster. Use it as TLS server name when any node will do.
 * `.internal` is reserved for private use, so no public resolver knows such a name.
 */
export function clusterServerName(clusterName: string): string {
  return `${clusterName}.quorate.internal`;
}

/** All names of these nodes. The CA with which they renew their certificates may sign for these names only. */
export function namesOfAll(nodes: readonly EnrolledIdentity[]): readonly string[] {
  return nodes.flatMap((node) => nodeNames(node).map(({ value }) => String(value)));
}

/**
 * Subject alternative names of a node: its own, the cluster's, the load balancer's, and the loopback names at which the
 * node's agent reaches it.
 */
export function nodeNames(identity: EnrolledIdentity): JsonGeneralNames {
  const { machine_id, address, cluster_name, balancer_address, names = [] } = identity;
  const all = new Set([
    machine_id,
    `${machine_id}.${clusterServerName(cluster_name)}`,
    clusterServerName(cluster_name),
    'localhost',
    ipOf(address),
    '127.0.0.1',
    ...(balancer_address === null ? [] : [balancer_address]),
    ...names,
  ]);
  return [...all].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }));
}
