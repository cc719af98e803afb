import * as z from 'zod';
import {
  auditShipping,
  caCertificates,
  cataloguePlugin,
  engineRelease,
  entrySize,
  environmentName,
  imageDigest,
  machineId,
  outwardProxy,
  sealType,
  serverName,
  snapshotSchedule,
  tcpPort,
} from '../../protocol/index.js';
import { engineOptions } from '../engine-options.js';
import { authMethod, authPath, autopilotSettings, policyName } from '../engine-settings.js';
import { clientTls } from '../host.js';
import { membershipStep } from '../membership-plan.js';
import { computed, optional, required, resourceSchema } from './attributes.js';

/** What wraps the cluster's root key. Attributes that only another type of seal needs are null. */
export const clusterSeal = z.object({
  type: sealType,
  address: z.string().nullable(),
  key_name: z.string().nullable(),
  mount_path: z.string().nullable(),
  region: z.string().nullable(),
  kms_key_id: z.string().nullable(),
  /** Other options of this type of seal. */
  options: z.record(z.string(), z.string()).default({}),
});

/** Who holds the shares of the key. */
export const clusterCustody = z.object({
  /** `lab`: a key that is kept beside the state; `pgp`: the shares are encrypted to people. */
  type: z.enum(['lab', 'pgp']),
  shares: z.number().int().min(1).max(255),
  threshold: z.number().int().min(1).max(255),
  /** Armored PGP public keys, one per share holder. */
  recipients: z.array(z.string()),
});

/** What is configured on the running cluster. */
export const clusterSettings = z.object({
  performance_multiplier: z.number().int().min(1).max(10).default(1),
  ui: z.boolean().default(false),
  /**
   * Whether deploys that change members measure writes. They do it with certificate logins and touch no mount of the
   * user.
   */
  measure: z.boolean().default(true),
});

/** A user's command that can reject the new nodes of a rollout before they vote. It must not contain a secret. */
export const rolloutHook = z.object({
  /** Program and arguments; no shell. */
  command: z.array(z.string()).min(1),
  /** Seconds after which the command is ended and counts as a rejection. */
  timeout: z.number().int().min(1).max(3600).default(300),
});

/**
 * Where the certificate of the cluster's names comes from: a command that certifies a request, or files. Paths are
 * relative to the project.
 */
export const namesCertificateSource = z.object({
  /** Program and arguments; no shell. It reads a request (PKCS #10, PEM) and prints the certificate with its chain. */
  command: z.array(z.string()).min(1).nullable(),
  /** PEM file with the certificate and its chain. */
  certificate: z.string().min(1).nullable(),
  /** PEM file with its private key. */
  key: z.string().min(1).nullable(),
  /** PEM file with the roots that clients trust; null for those that Node.js trusts. */
  roots: z.string().min(1).nullable(),
});

/** One desired node, keyed by its slot in `members`. */
export const clusterMember = z.object({
  machine_id: machineId,
  address: z.string(),
  slot: z.string(),
  zone: z.string(),
  image: imageDigest,
  version: z.string(),
});

/** The cluster: its update converges the raft membership to `members`. No attribute of it forces a replacement. */
export const quorateCluster = resourceSchema('quorate_cluster', 'A highly available cluster of members.', {
  environment: required(environmentName, { description: 'Name of the environment that it belongs to.' }),
  name: required(z.string().min(1), { description: 'Name of the cluster, a name in every certificate.' }),
  engine: required(engineRelease, { description: 'The engine and its version.' }),
  seal: required(clusterSeal, { description: 'What wraps the root key.' }),
  former_seal: optional(clusterSeal, {
    description: "The cluster's previous auto-seal; needed to migrate from it, and to restore older snapshots.",
  }),
  custody: required(clusterCustody, { anyLineEnds: true, description: 'Who holds the key shares.' }),
  recovery_records: optional(z.boolean(), {
    default: true,
    description: "Whether a threshold of the people in `custody` can open snapshots without the seal's key service.",
  }),
  balancer_address: optional(z.string(), { description: 'Address of the balancer, a SAN of every certificate.' }),
  names: optional(z.array(serverName), {
    description: 'Your own names for the cluster; they are SANs of every certificate.',
  }),
  names_certificate: optional(namesCertificateSource, {
    description: 'Source of the certificate that clients see under these names; the cluster’s own when left out.',
  }),
  client_tls: optional(clientTls, {
    description: 'What clients expect, where the machines have a `listener`; instead of `names_certificate`.',
  }),
  port: optional(tcpPort, { description: 'Port of the balancer; 8200 when it is left out.' }),
  settings: optional(clusterSettings, {
    default: { performance_multiplier: 1, ui: false, measure: true },
    description: 'How the engine is configured, and whether deploys measure what they cost clients.',
  }),
  standby_reads: optional(z.boolean(), {
    description:
      'Whether standbys of OpenBao answer reads themselves, possibly with stale data; when left out, the leader answers all.',
  }),
  follower_reads: optional(z.boolean(), {
    description:
      'Whether non-voters (followers) answer reads themselves, possibly with stale data; when left out, they ask the leader.',
  }),
  max_entry_size: optional(entrySize, {
    description: 'Bytes that one entry of the storage may have; 1 MiB when left out.',
  }),
  engine_options: optional(engineOptions, {
    anyLineEnds: true,
    description:
      'Further settings of the engine, with times in seconds and sizes in bytes; a change restarts one node after the other.',
  }),
  members: required(z.record(z.string(), clusterMember), {
    description: 'Desired nodes by slot: `a` to `g` for voters, `fa` to `fg` for non-voters (followers).',
  }),
  hosts: optional(z.record(z.string(), z.object({ address: z.string(), node_addresses: z.array(z.string()) })), {
    description: 'The server of each slot, where nodes run on existing servers: tolerance is then counted in servers.',
  }),
  snapshots: optional(snapshotSchedule, { description: 'When the leader takes scheduled snapshots.' }),
  audit: optional(auditShipping, { description: 'Where the nodes ship their audit logs to.' }),
  proxy: optional(outwardProxy, {
    description: 'Proxy through which engines and agents reach what is outside of the cluster.',
  }),
  ca_certificates: optional(caCertificates, {
    anyLineEnds: true,
    description: 'CAs (PEM) that outbound connections trust in addition to the public and system CAs.',
  }),
  autopilot: optional(autopilotSettings, { description: 'Autopilot settings between deploys.' }),
  policies: optional(z.record(policyName, z.string().min(1)), {
    default: {},
    anyLineEnds: true,
    description: 'Policies (HCL) by name; one that is removed is deleted.',
  }),
  auth_methods: optional(z.record(authPath, authMethod), {
    default: {},
    description: 'Auth methods by path; one that is removed is disabled, with all its data.',
  }),
  image_plugins: optional(z.array(cataloguePlugin), {
    description: 'Plugins in the image of the members that are registered in the catalog of the engine.',
  }),
  hook: optional(rolloutHook, {
    description: 'Runs on the deploying host, after the new nodes are verified and before they vote.',
  }),
  standby_of: optional(environmentName, {
    description: 'Environment whose cluster these machines wait for: they are not initialized before a failover.',
  }),
  allow_unknown_version_pair: optional(z.boolean(), {
    default: false,
    description: 'Lets a cluster run two versions that were never tested together.',
  }),
  deletion_protection: optional(z.boolean(), {
    default: true,
    description: 'Refuses to delete the cluster; switching it off is a separate deploy.',
  }),
  id: computed(z.string(), { description: 'Identity of the cluster in the state.' }),
  cluster_id: computed(z.string(), { description: 'Identity that the engine gave the cluster; it never changes.' }),
  converged: computed(z.boolean(), {
    description: 'Planned as true: false means that the cluster was seen to differ from what is desired.',
  }),
  down: computed(z.array(z.string()), {
    description: 'Slots whose machine was seen stopped or gone; planned as none.',
  }),
  drift: computed(z.array(z.string()), {
    description: 'Settings of the engine that differ from the stack; planned as none.',
  }),
  plugins: computed(z.array(z.string()).nullable(), {
    description: 'Plugins in use that not every engine or image has, for the plan of a move to another one.',
  }),
  executable_audit: computed(z.array(z.string()).nullable(), {
    description: 'Audit devices with an executable mode, which newer engines refuse, for the plan of an upgrade.',
  }),
  auth_contents: computed(
    z
      .record(z.string(), z.object({ type: z.string(), counts: z.record(z.string(), z.number()).nullable() }))
      .nullable(),
    { description: 'How many roles, users and groups each declared auth method had at the last refresh, for reviews.' },
  ),
  second_leads: computed(z.boolean().nullable(), {
    description: 'True while the non-voters (followers) have taken the cluster over, for reviews; else null.',
  }),
  leaderless: computed(z.boolean().nullable(), {
    description: 'True if the last refresh found no active node, for reviews; else null.',
  }),
  stranded_snapshots: computed(z.array(z.string()).nullable(), {
    description:
      'Snapshots on former members that fit on no member; planned as null, which deletes those that still do not.',
  }),
  membership_plan: computed(z.array(membershipStep).nullable(), {
    description: 'Steps that this change takes; a known empty list means nothing to do.',
  }),
});
