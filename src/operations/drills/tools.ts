/** The faults that a drill can cause in machines and their network. */
export interface Faults {
  /** Turns the machine off without a shutdown; its data stays. */
  cutPower(machine: string): Promise<void>;
  /** Reboots the machine in an orderly way. */
  reboot(machine: string): Promise<void>;
  /** Starts a machine that is off, with the data it had. */
  start(machine: string): Promise<void>;
  /** Cuts a zone off: no packet gets out of it or into it. */
  cutOff(zone: string): Promise<void>;
  reconnect(zone: string): Promise<void>;
}

/** What was seen by a client that writes all the time through the load balancer, without retries. */
export interface WritesSeen {
  readonly writes: number;
  readonly failed: number;
  /** Writes that were acknowledged and could not be found later. */
  readonly lost: number;
  /** Longest time without an acknowledged write, milliseconds; null without any. */
  readonly gap_ms: number | null;
  /** Why there is no measurement, or why it is not complete. */
  readonly problem: string | null;
}

/** The client that writes during a drill. */
export interface Writes {
  start(): void;
  stop(): Promise<WritesSeen>;
}

/** What a drill uses to cause faults and to measure their effect. */
export interface DrillTools {
  readonly faults: Faults;
  /** Null when there is no single address for clients to write to, or when the stack wants no measurement. */
  readonly writes: Writes | null;
}
