import type { ProcessIdentity } from '../../lib/process-identity.js';

/** The node whose disk is guarded, as its agent knew it last. */
export interface GuardedNode {
  /** Its engine; null where the machine's systemd runs it. */
  readonly engine: ProcessIdentity | null;
  readonly address: string;
  /** Newest entry of its log. */
  readonly index: number;
  /** Addresses of all voters. */
  readonly voters: readonly string[];
  /** CAs of the members' certificates (PEM). */
  readonly ca: string;
}

/** What the guard is started with. */
export interface GuardOptions {
  /** File that is written to try the disk. */
  readonly file: string;
  /** Socket through which systemd restarts the engine, where it runs it. */
  readonly commandSocket: string;
}

/** Name of the guard's program, beside that of the agent. */
export const GUARD_PROGRAM = 'disk-guard.cjs';
