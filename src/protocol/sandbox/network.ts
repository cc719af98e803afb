import * as z from 'zod';
import { PORTS } from '../names.js';

const endpoint = z.object({ address: z.string(), port: z.number().int() });
export type Endpoint = z.infer<typeof endpoint>;

/** What runs in the sandbox, and its holes: unix sockets, which belong to no network. */
export const networkRequest = z.object({
  /** The first program and its arguments. */
  command: z.array(z.string()).min(1),
  home: z.string(),
  /** Gets what programs print, and a line when one ends by itself. */
  log: z.string(),
  /** The seal's key service: in the sandbox, connections to each of these addresses go through its socket. */
  seal: z.array(endpoint.extend({ socket: z.string() })),
  /** The engine: connections to the socket reach it. */
  engine: endpoint.extend({ socket: z.string() }),
  /** Files and directories to delete if whoever started the sandbox does not live to do so. */
  leftovers: z.array(z.string()),
  /** What must not be reachable: this is verified before anything is started. */
  forbidden: z.array(endpoint),
});
export type NetworkRequest = z.infer<typeof networkRequest>;

/** A line on the sandbox's standard input: stop the program that runs, and start this one. */
export const nextProgram = z.object({
  /** Empty to start none. */
  command: z.array(z.string()),
  /** Milliseconds that the running program gets to end by itself. */
  graceMs: z.number(),
  /** More addresses that must not be reachable. */
  forbidden: z.array(endpoint),
});
export type NextProgram = z.infer<typeof nextProgram>;

/** What the sandbox reports each time it is verified and has started a program. */
export const isolationReport = z.object({ interfaces: z.array(z.string()), refused: z.number().int() });
export type IsolationReport = z.infer<typeof isolationReport>;

/** Beginning of the line in the log for a program that has ended by itself. Its exit code or signal follows. */
export const ENDED = 'the program behind the fence ended with ';

/** Where the engine listens in the sandbox. A transit server on the local host is unlikely to have this address. */
export const ENGINE: Endpoint = { address: '127.255.0.1', port: PORTS.api };
/** Where the engine sees the keys of a peer seal, and its storage. */
export const KEYS = '/keys';
export const DATA = '/copy/data';

/** Host and port of a URL, or of `host:port`; null for anything else. */
export function endpointIn(url: string): Endpoint | null {
  const whole = url.includes('://') ? url : `https://${url}`;
  if (!URL.canParse(whole)) return null;
  const { hostname, port, protocol } = new URL(whole);
  return { address: hostname.replace(/^\[|\]$/g, ''), port: Number(port || (protocol === 'http:' ? 80 : 443)) };
}
