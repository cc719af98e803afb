import type { AutopilotConfiguration } from '../../engine/index.js';
import type { EngineRelease } from '../../schema/index.js';

/** The Vault or OpenBao that one server ran before it had a node. */
export interface OldInstallation {
  /** The server's own address, as in the addresses of its nodes. */
  readonly ip: string;
  readonly unit: string;
  readonly binary: string;
  readonly configPaths: readonly string[];
  readonly raftPath: string;
  readonly nodeId: string;
  /** Host and cluster port, as Raft has them. @default its IP address, and the port after that of `api` */
  readonly raftAddress?: string | undefined;
  /** Its listener, as seen on that server. */
  readonly api: {
    readonly host: string;
    readonly port: number;
    readonly tls: { readonly ca: string; readonly servername: string } | null;
  };
  /** Null without TLS. */
  readonly certFile: string | null;
}

/** What `adopt --in-place` found on the servers. `adopt --leave` returns to it, and `status` checks that it stays stopped. */
export interface InPlaceRecord {
  readonly engine: EngineRelease;
  readonly seal: string;
  readonly autopilot: AutopilotConfiguration;
  readonly servers: readonly OldInstallation[];
  /** IDs of what depended on it and was allowed to stop. @default none */
  readonly allowedStops?: readonly string[];
}
