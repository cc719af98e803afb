/** Everything on a workstation that depends on its operating system. */
export interface OperatingSystem {
  /** Longest path of a Unix socket, in bytes. */
  readonly socketPathLimit: number;
  /** Whether every address of 127.0.0.0/8 answers, and not only 127.0.0.1. */
  readonly hasLoopbackNetwork: boolean;
  /** Where a user's runtime directory is created without `XDG_RUNTIME_DIR`. */
  runtimeParent(): string;
  /** The command with which a user sees what listens on a TCP port. */
  listenerCommand(port: number): string;
  /** A UUID in lower case that changes with every boot. */
  bootId(): Promise<string>;
  /** Processes of one boot can look up each other's pids only if this is the same for them. */
  pidNamespace(): string;
  /** When a process started, in a unit of this system; `exec` keeps it. Null for a zombie, and for a free pid. */
  startTimeOf(pid: number): Promise<number | null>;
  childrenOf(pid: number): Promise<readonly number[]>;
  /** The processes whose command line, with a space between its words, ends with this text. */
  processesEndingWith(text: string): Promise<readonly number[]>;
  /** The processes of a process group whose command line contains this text. */
  processesInGroup(group: number, text: string): Promise<readonly number[]>;
  /** A process that has locked this file, or null. @param path - without symbolic links */
  lockHolderOf(path: string): Promise<number | null>;
}
