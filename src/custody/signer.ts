import * as z from 'zod';
import { machineId, nodeAddress, QuorateError } from '../schema/index.js';
import type { RoleName } from './roles/role.js';
import type { SignedCertificate } from './x509/end-certificate.js';

const dnsLabel = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/, 'a cluster is named with lower-case letters, digits and dashes');
const dnsName = z.string().regex(/^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/i);
const address = z.union([z.ipv4(), z.ipv6()]);

/**
 * Identity of a node, from the platform and the Terraform state. The content of its certificate comes from here only.
 */
export const enrolledIdentity = z.object({
  machine_id: machineId,
  /** The node's own address. Of one with a block of ports, the certificate has the IP address. */
  address: z.union([address, nodeAddress]),
  cluster_name: dnsLabel,
  /** IP address or DNS name at which clients reach the load balancer. */
  balancer_address: z.union([address, dnsName]).nullable(),
  /**
   * What the machine runs: a node of the cluster, or a lab's seal server. Only nodes may log in to the cluster.
   * @default 'node'
   */
  kind: z.enum(['node', 'seal']).optional(),
  /** Further names and IP addresses at which clients reach the cluster, from the stack. */
  names: z.array(z.union([address, dnsName])).optional(),
});
export type EnrolledIdentity = z.infer<typeof enrolledIdentity>;

/**
 * Certificates of the CAs, in PEM. These are lists because during a rollover two CAs are trusted: the first one signs,
 * and every trust store gets the whole list (see `bundle`).
 */
export interface Authorities {
  readonly server: readonly string[];
  readonly client: readonly string[];
  /**
   * Certificates of the external CA that certifies the server CA; empty if there is none. They are for clients that
   * trust only that CA's root. Quorate's own programs trust the server CA itself, so that they accept nothing else that
   * the external CA certified.
   */
  readonly anchors: readonly string[];
}

/**
 * Issues certificates with two CAs: the server CA signs for nodes, the client CA for operators. Implementations differ
 * in where the CA keys are kept.
 *
 * The signer decides what a certificate contains: subject, names, usages and lifetime depend on the enrolled identity
 * and the kind of certificate, never on the request.
 */
export interface Signer {
  /**
   * Creates the CAs if there are none. Idempotent, also between processes.
   *
   * @throws QuorateError `QRT-AUTHORITY` when an external CA was named and does not certify the server CA.
   */
  prepare(): Promise<void>;

  /** @throws QuorateError `QRT-NO-AUTHORITY` before {@link prepare}. */
  authorities(): Promise<Authorities>;

  /**
   * Issues a node's certificate, for serving and for connecting to other nodes.
   *
   * @throws QuorateError `QRT-CSR` when the request does not prove possession of a usable key.
   */
  signServer(csr: string, identity: EnrolledIdentity): Promise<SignedCertificate>;

  /**
   * Issues a certificate for the engine's own CA, with which nodes renew their certificates. That CA can sign only end
   * certificates, and only for the names of these nodes. Call this only if {@link mayHaveIssuers} returns true.
   *
   * @param csr only its public key is used
   */
  signIssuer(csr: string, nodes: readonly EnrolledIdentity[]): Promise<SignedCertificate>;

  /** Whether the server CA may sign other CAs. One that an earlier release created may not. */
  mayHaveIssuers(): Promise<boolean>;

  /** Creates a second pair of CAs, which is trusted but does not sign yet. Does nothing if there is one already. */
  addAuthorities(): Promise<void>;

  /** Makes the newer pair sign from now on. The older one stays trusted. */
  signWithNewest(): Promise<void>;

  /** Deletes all CAs but the newest pair, with their keys. */
  dropOldAuthorities(): Promise<void>;

  /** Issues an operator's certificate for one role. `publicKey` is SubjectPublicKeyInfo in PEM. */
  signClient(role: RoleName, publicKey: string): Promise<SignedCertificate>;

  /** Issues an `observer` certificate for jobs that plan. It is valid for longer, because only operations renew it. */
  signReviewer(publicKey: string): Promise<SignedCertificate>;
}

/** Joins certificates into one PEM text, the format of CA files. */
export function bundle(certificates: readonly string[]): string {
  return certificates.flatMap((one) => (one.trim() === '' ? [] : [`${one.trim()}\n`])).join('');
}

export function noAuthority(location: string): QuorateError {
  return new QuorateError(
    'QRT-NO-AUTHORITY',
    `the credential store at ${location} holds no CAs; they are created before the first machine`,
    'If this environment was never deployed, deploy it. If it was, restore the credential store from a copy: nodes trust no other CA.',
  );
}
