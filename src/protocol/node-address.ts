import * as z from 'zod';
import { PORTS } from './names.js';

// A node's address is an IP address if the node has that address to itself, and then it uses `PORTS`. On a server's own
// address it is `IP:PORT`: the first port of a block in which the node's ports have the same order.

/** First ports of the two blocks on a server's own address. During an upgrade both are in use. */
export const PORT_BLOCKS = [8210, 8220] as const;
/** Number of ports in a block. */
export const BLOCK_SIZE = 10;
/** All ports of both blocks. */
export const BLOCK_PORTS = { first: PORT_BLOCKS[0], last: PORT_BLOCKS[1] + BLOCK_SIZE - 1 } as const;
/** Leads to the listener with the cluster's own certificate on a server's current node. No node listens there. */
export const OPERATOR_PORT = BLOCK_PORTS.last;

/** The ports of 127.0.0.1 in which a lab has its blocks, where there is no other loopback address. */
const LAB = { host: '127.0.0.1', first: 20_000, last: 29_999 } as const;

const WITH_PORT = /^([\d.]+):(\d+)$/;

export type PortName = keyof typeof PORTS;

/** An IPv4 address, or one with the first port of a block. */
export const nodeAddress = z
  .string()
  .refine(
    (text) => z.ipv4().safeParse(ipOf(text)).success && nodeAt(text) === text,
    `expected an IPv4 address, alone or with the port ${PORT_BLOCKS.join(' or ')}`,
  );

/** Whether the node shares its IP address with its server, and has a block of ports. */
export function hasPortBlock(address: string): boolean {
  return WITH_PORT.test(address);
}

/** The IP address of a node. */
export function ipOf(address: string): string {
  return WITH_PORT.exec(address)?.[1] ?? address;
}

/** Where a node listens, as options of `net.connect`. */
export function listenerOf(address: string, name: PortName): { readonly host: string; readonly port: number } {
  const first = Number(WITH_PORT.exec(address)?.[2] ?? PORTS.api);
  return { host: ipOf(address), port: first + PORTS[name] - PORTS.api };
}

/** Where a node listens, as `HOST:PORT`. */
export function hostPortOf(address: string, name: PortName): string {
  const { host, port } = listenerOf(address, name);
  return `${host}:${port}`;
}

/** The address of the node that has this listener: a URL or `HOST:PORT`, as engines report them. */
export function nodeAt(listener: string): string {
  const [, host = '', port] = /^(?:\w+:\/\/)?(.*?)(?::(\d+))?(?:\/.*)?$/s.exec(listener) ?? [];
  const isLab = host === LAB.host && Number(port) >= LAB.first && Number(port) <= LAB.last;
  if (isLab) return `${host}:${Number(port) - (Number(port) % BLOCK_SIZE)}`;
  const block = PORT_BLOCKS.find((first) => Number(port) >= first && Number(port) < first + BLOCK_SIZE);
  return block === undefined ? host : `${host}:${block}`;
}

/** The addresses that nodes can have on a server's own IP address. */
export function blocksOn(ip: string): readonly string[] {
  return PORT_BLOCKS.map((first) => `${ip}:${first}`);
}
