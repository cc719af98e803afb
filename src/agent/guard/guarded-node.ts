import type { ProcessIdentity } from '../../lib/process-identity.js';

/**
 * Why a leader cannot serve. Every standby can rule out a `local` cause for itself. The others may strike the next leader
 * too: an audit device, a flood of connections, or a firewall.
 */
export type Sickness = 'local' | 'audit' | 'connections' | 'unreached';

/** The leader that is guarded, as its agent knew it last. */
export interface GuardedNode {
  /** Its engine; null where the machine's systemd runs it. */
  readonly engine: ProcessIdentity | null;
  readonly address: string;
  /** Newest entry of its log. */
  readonly index: number;
  /** The addresses of all voters, by each source that lists them. */
  readonly electorates: readonly (readonly string[])[];
  /** CAs of the members' certificates (PEM). */
  readonly ca: string;
  readonly sickness: Sickness | null;
}

/** What the guard is started with. */
export interface GuardOptions {
  /** File that is written to try the disk. */
  readonly file: string;
  /** Socket through which root ends the engine; null where the agent may do that itself. */
  readonly commandSocket: string | null;
}

/** Name of the guard's program, beside that of the agent. */
export const GUARD_PROGRAM = 'leader-guard.cjs';
