import * as z from 'zod';
import { environmentName, imageDigest, machineId, tcpPort } from './names.js';
import { auditFilePath, clientListener, loopbackListener } from './server-files.js';
import { virtualIp } from './virtual-ip.js';

/** Networks (CIDR) from which operators, members and balancers may connect. */
export const admittedNetworks = z.object({
  operators: z.array(z.cidrv4()),
  members: z.array(z.cidrv4()),
  balancers: z.array(z.cidrv4()),
});
export type AdmittedNetworks = z.infer<typeof admittedNetworks>;

/** The part of a machine's identity that its platform does not know. Nothing in it is secret. */
export const identitySeed = z.object({
  environment: environmentName,
  /** `member` is a node of the cluster; `seal` is the local platform's own transit server. */
  role: z.enum(['member', 'seal']),
  slot: z.string(),
  image: imageDigest,
  /** What an nspawn machine has to know in addition; absent when machines are processes. */
  access: z
    .object({
      /** The public key, as OpenSSH writes it, of the operator who made the machine. */
      operator_key: z.string().regex(/^ssh-ed25519 \S+/),
      ...admittedNetworks.shape,
    })
    .optional(),
  /** The address that the nodes move among themselves; absent where clients come another way. */
  virtual_ip: virtualIp.optional(),
  /** Only for a node that runs as services of an existing server, on that server's own address. */
  services: z
    .object({
      /** Port of the server that leads to its current node. */
      port: tcpPort,
      /** Whether that port leads to the listener with the certificate of the stack's own names. */
      named: z.boolean(),
      /** Set if that listener has the server's own certificate, or none. */
      listener: clientListener.optional(),
      /** Files of the server that audit devices write to. */
      audit_files: z.array(auditFilePath).optional(),
      loopback_listener: loopbackListener.optional(),
    })
    .optional(),
  /** The AWS account that the machine is in; absent elsewhere. */
  account: z
    .object({
      region: z.string(),
      /** The role whose credentials the agent gives to the engine. The machine's own role is for the agent alone. */
      engine_role: z.string(),
    })
    .optional(),
  /** Client ids of the machine's two managed identities on Azure; absent elsewhere. */
  azure: z.object({ agent: z.string(), engine: z.string() }).optional(),
  /** The machine's project on Google Cloud, and the service account that it impersonates for its engine; absent elsewhere. */
  google: z.object({ project: z.string(), engine: z.string() }).optional(),
  /** The load balancer of Azure or Google Cloud. */
  balancer: z
    .object({
      /** Networks (CIDR) that its health checks come from. */
      checks: z.array(z.cidrv4()),
      /** Its own address and port, if packets still have them when they arrive. */
      passes: virtualIp.omit({ router_id: true }).optional(),
    })
    .optional(),
});
export type IdentitySeed = z.infer<typeof identitySeed>;

/**
 * A machine's identity. The local platform provides all of it (in `identity.json` or the user data); on a cloud the
 * machine adds what is missing from the metadata service. Only its networks change during the machine's life.
 */
export const identityDocument = identitySeed.extend({
  machine_id: machineId,
  zone: z.string(),
  /** Address of this machine object alone: an IP address, or one with a block of ports (see `listenerOf`). */
  address: z.string(),
});
export type IdentityDocument = z.infer<typeof identityDocument>;
