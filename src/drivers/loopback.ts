import { createHash, randomInt } from 'node:crypto';

// Two halves of 127.64.0.0/10, so that no machine gets the address of a balancer that is stopped for a while.
const MACHINES = 64;
const BALANCERS = 96;
const HALF = 32;

/** A random loopback address for a machine, one of two million. */
export function randomMachineAddress(): string {
  return address(MACHINES, randomInt(HALF), randomInt(256), randomInt(254));
}

/**
 * The default loopback address of an environment's balancer. It depends only on the name, because clients and server
 * certificates contain it.
 */
export function balancerAddress(environment: string): string {
  const [a = 0, b = 0, c = 0] = createHash('sha256').update(`balancer of ${environment}`).digest();
  return address(BALANCERS, a % HALF, b, c % 254);
}

function address(base: number, a: number, b: number, c: number): string {
  return `127.${base + a}.${b}.${c + 1}`;
}
