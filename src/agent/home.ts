import { join } from 'node:path';
import { type IdentityDocument, MACHINE_LAYOUT, type MachineLayout, servicesLayout } from '../protocol/index.js';

/**
 * The socket on which the engine takes the ceremonies of share holders (generate-root, rekey) from its agent, relative
 * to the engine's working directory. It is in the only directory to which both write.
 */
export const CEREMONY_SOCKET = 'logs/engine.sock';

/** Paths in the directory of one machine. Secret files are 0600, directories 0700. */
export interface AgentHome {
  readonly root: string;
  readonly identity: string;
  readonly state: string;
  readonly initialization: string;
  readonly sealToken: string;
  readonly sealKeys: string;
  /** Which keys of a peer seal the node had last, and who its peers are. The keys are not in it. */
  readonly peerSeal: string;
  /** Credentials for the key service of the seal. The engine reads Google's from here. */
  readonly sealCredentials: string;
  readonly sealServer: string;
  /** Directory of the engine that decrypts with the seal, while it runs. */
  readonly decryption: string;
  /** Credentials for the storage of snapshots. */
  readonly storageCredentials: string;
  /** How far the audit log was shipped. */
  readonly auditPosition: string;
  /** How far it was archived. */
  readonly auditArchived: string;
  readonly data: string;
  /** File that is written to try the disk. */
  readonly diskCheck: string;
  readonly configuration: string;
  /** Variables with which the engine is started on an nspawn machine. Root must not take them on: see its unit. */
  readonly variables: string;
  /** This file exists while the engine is to start in its recovery mode. */
  readonly recoveryFlag: string;
  /** `peers.json`, which replaces the members in the Raft configuration at the engine's next start. */
  readonly peers: string;
  readonly enginePid: string;
  readonly engineLog: string;
  /** Where the node keeps snapshots. Machines that are processes of one computer share this directory. */
  readonly snapshots: string;
  /** Mode of the files that the engine reads; on an nspawn machine it runs as another user than the agent. */
  readonly engineReads: number;
  readonly tls: {
    readonly key: string;
    readonly certificate: string;
    readonly serverCa: string;
    readonly clientCa: string;
    /** CAs of an existing transit server. */
    readonly sealCa: string;
    /** The stack's `caCertificates`. */
    readonly companyCa: string;
    /** Private key and certificate of the stack's own names, in one file. */
    readonly names: string;
    /** The self-signed key pair that is the only one accepted by the closed listener. */
    readonly doorKey: string;
    readonly doorCertificate: string;
  };
}

/** The layout of a machine's directory when agent and engine run as the same user. */
export function agentHome(root: string): AgentHome {
  return {
    root,
    identity: join(root, 'identity.json'),
    state: join(root, 'config', 'agent.json'),
    initialization: join(root, 'config', 'init.json'),
    sealToken: join(root, 'config', 'seal-token.json'),
    sealKeys: join(root, 'config', 'seal-keys.json'),
    peerSeal: join(root, 'config', 'peer-seal.json'),
    sealCredentials: join(root, 'config', 'seal-credentials'),
    sealServer: join(root, 'config', 'seal-server.json'),
    decryption: join(root, 'config', 'decryption'),
    storageCredentials: join(root, 'config', 'storage-credentials'),
    auditPosition: join(root, 'config', 'audit-position.json'),
    auditArchived: join(root, 'config', 'audit-archived.json'),
    data: join(root, 'data'),
    diskCheck: join(root, 'data', 'disk-check'),
    configuration: join(root, 'config', 'engine.hcl'),
    variables: join(root, 'config', 'engine.variables'),
    recoveryFlag: join(root, 'config', 'recovery'),
    peers: join(root, 'data', 'raft', 'peers.json'),
    enginePid: join(root, 'engine.pid'),
    engineLog: join(root, 'logs', 'engine.log'),
    snapshots: join(root, 'snapshots'),
    engineReads: 0o600,
    tls: {
      key: join(root, 'tls', 'node.key'),
      certificate: join(root, 'tls', 'node.crt'),
      serverCa: join(root, 'tls', 'server-ca.pem'),
      clientCa: join(root, 'tls', 'client-ca.pem'),
      sealCa: join(root, 'tls', 'seal-ca.pem'),
      companyCa: join(root, 'tls', 'company-ca.pem'),
      names: join(root, 'tls', 'names.pem'),
      doorKey: join(root, 'tls', 'door.key'),
      doorCertificate: join(root, 'tls', 'door.crt'),
    },
  };
}

/** Where the node with this identity has its files, if systemd runs it. */
export function layoutOf({ services, environment, machine_id }: IdentityDocument): MachineLayout {
  return services ? servicesLayout(`${environment}-${machine_id}`) : MACHINE_LAYOUT;
}

/**
 * The layout where systemd runs the engine as its own user. The files that it reads are in a directory that gives them
 * the engine's group; it can read nothing else.
 */
export function machineHome({ home: root, identity }: MachineLayout = MACHINE_LAYOUT): AgentHome {
  const home = agentHome(root);
  const shared = (name: string) => join(root, 'engine', name);
  return {
    ...home,
    identity,
    diskCheck: join(root, 'config', 'disk-check'),
    configuration: shared('engine.hcl'),
    variables: shared('variables'),
    recoveryFlag: shared('recovery'),
    peers: shared('peers.json'),
    sealCredentials: shared('seal-credentials'),
    engineReads: 0o640,
    tls: {
      key: shared('node.key'),
      certificate: shared('node.crt'),
      serverCa: shared('server-ca.pem'),
      clientCa: shared('client-ca.pem'),
      sealCa: shared('seal-ca.pem'),
      companyCa: shared('company-ca.pem'),
      names: shared('names.pem'),
      doorKey: join(root, 'config', 'door.key'),
      doorCertificate: shared('door.crt'),
    },
  };
}
