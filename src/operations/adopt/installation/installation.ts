import type { EngineRelease } from '../../../schema/index.js';

/** The listener that an installation's clients use. */
export interface InstalledApi {
  /** An address at which it accepts connections from its own server: 127.0.0.1 if it listens on all. */
  readonly host: string;
  readonly port: number;
  /** Certificates that verify it (PEM: its own, and its CAs), and a DNS name or IP address that it has. Null without TLS. */
  readonly tls: { readonly ca: string; readonly servername: string } | null;
}

/** A Vault or OpenBao with Raft storage that systemd runs on a server, and that is not Quorate's. Holds no secret. */
export interface Installation {
  /** For example `vault.service`. */
  readonly unit: string;
  readonly binary: string;
  /** The files and directories of its `-config` flags. All paths here are absolute. */
  readonly configPaths: readonly string[];
  readonly raftPath: string;
  readonly nodeId: string;
  readonly engine: EngineRelease;
  /** Its `cluster_name`, or else the name that it has generated. Null while it is sealed and has none. */
  readonly clusterName: string | null;
  /** `shamir`, or the type of its auto-seal. */
  readonly seal: string;
  readonly api: InstalledApi;
  /** Whether other servers can connect to that listener: false if it is on loopback. */
  readonly isRemote: boolean;
  /** Its `api_addr`; null if that is not set, or a template. */
  readonly apiAddr: string | null;
  /** Null without TLS. */
  readonly certificate: {
    readonly certFile: string;
    readonly keyFile: string;
    /** DNS names and IP addresses. */
    readonly names: readonly string[];
    /** The highest of its CAs that the server has (PEM); null for a public CA, and if none was found. */
    readonly root: string | null;
  } | null;
  /** The files of its file audit devices. Only the leader has them open, so take those of all servers. */
  readonly auditFiles: readonly string[];
}
