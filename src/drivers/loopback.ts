import { createHash, randomInt } from 'node:crypto';
import { os } from '../lib/index.js';
import { BLOCK_SIZE } from '../schema/index.js';

// Two halves of 127.64.0.0/10, so that no machine gets the address of a balancer that is stopped for a while.
const MACHINES = 64;
const BALANCERS = 96;
const HALF = 32;

/** The only loopback address of macOS. Its ports 20000 to 29999 are below those of outgoing connections. */
const LOCALHOST = '127.0.0.1';
const FIRST_BLOCK = 20_000;
const BLOCKS = 1_000;

/** A random address for a machine: one of two million loopback addresses, or else a block of ports on 127.0.0.1. */
export function randomMachineAddress(hasLoopbackNetwork = os.hasLoopbackNetwork): string {
  if (!hasLoopbackNetwork) return `${LOCALHOST}:${FIRST_BLOCK + randomInt(BLOCKS) * BLOCK_SIZE}`;
  return address(MACHINES, randomInt(HALF), randomInt(256), randomInt(254));
}

/**
 * The default loopback address of an environment's balancer. It depends only on the name, because clients and server
 * certificates contain it.
 */
export function balancerAddress(environment: string): string {
  if (!os.hasLoopbackNetwork) return LOCALHOST;
  const [a = 0, b = 0, c = 0] = createHash('sha256').update(`balancer of ${environment}`).digest();
  return address(BALANCERS, a % HALF, b, c % 254);
}

function address(base: number, a: number, b: number, c: number): string {
  return `127.${base + a}.${b}.${c + 1}`;
}
