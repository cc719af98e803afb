import * as z from 'zod';
import { tcpPort } from './names.js';

/** Networks whose addresses no machine can hold: "this network", loopback, link-local, multicast and reserved. */
const UNUSABLE = /^(0|127|169\.254|22[4-9]|2[3-5]\d)\./;

/** An address that the nodes of a cluster move among themselves with VRRP. Nothing in it is secret. */
export const virtualIp = z.object({
  address: z.ipv4().refine((address) => !UNUSABLE.test(address), 'expected an address that a machine can have'),
  /** Tells this cluster's announcements from others on the same link. */
  router_id: z.number().int().min(1).max(255),
  /** Port on which clients connect. */
  port: tcpPort,
  /** Port of the engine's listener that serves them. */
  node_port: tcpPort,
});
export type VirtualIp = z.infer<typeof virtualIp>;
