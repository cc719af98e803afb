import { existsSync, readFileSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type AgentStatus, certificatesIn, digestOf, PROTOCOL_VERSION } from '../../protocol/index.js';
import { auditFileFailuresOf } from '../audit/server-files.js';
import { servedChain } from '../certificate/served.js';
import { isEnrolled, type Node } from '../node.js';
import { signatureOf } from '../state.js';

/** What a node's status says of the files on its disk. */
type OwnFiles = Pick<
  AgentStatus,
  | 'system'
  | 'disk'
  | 'inodes'
  | 'data_bytes'
  | 'enrolled'
  | 'configuration'
  | 'certificate'
  | 'names_certificate'
  | 'server_certificate'
  | 'audit_file_failures'
>;

const lastRead = new WeakMap<Node, OwnFiles>();

/** Reads the files again; while the disk hangs, which would make the agent hang as well, what they were before. */
export function filesOf(node: Node): OwnFiles {
  const last = lastRead.get(node);
  if (last && node.faults.has('disk')) return last;
  const files = read(node);
  lastRead.set(node, files);
  return files;
}

function read(node: Node): OwnFiles {
  const { supervisor, memory } = node;
  const state = memory.get();
  return {
    system: node.system?.(),
    ...diskOf(node),
    ...dataOf(node),
    enrolled: isEnrolled(node),
    configuration: {
      digest: state.configuration && digestOf(state.configuration),
      restart_needed: supervisor.startedWith !== null && supervisor.startedWith !== signatureOf(state, node),
      format: PROTOCOL_VERSION,
    },
    certificate: certificate(node),
    names_certificate: existsSync(node.home.tls.names) ? servedChain(node, node.home.tls.names) : null,
    server_certificate: serverCertificate(node),
    audit_file_failures: auditFileFailuresOf(node.identity),
  };
}

/** The whole directory of a machine is on one disk. */
function diskOf({ home }: Node): Pick<AgentStatus, 'disk' | 'inodes'> {
  const { bavail, blocks, bsize, files, ffree } = statfsSync(existsSync(home.data) ? home.data : home.root);
  const disk = { free_bytes: bavail * bsize, size_bytes: blocks * bsize };
  return files === 0 ? { disk } : { disk, inodes: { free: ffree, total: files } };
}

/** Both engines keep their data in a file of this name. */
const DATA_FILE = 'vault.db';

/** Size of the file with the data. On an nspawn machine the agent may see that, but read nothing there. */
function dataOf({ home }: Node): Pick<AgentStatus, 'data_bytes'> {
  try {
    return { data_bytes: statSync(join(home.data, DATA_FILE)).size };
  } catch {
    return {};
  }
}

function certificate(node: Node): AgentStatus['certificate'] {
  if (!isEnrolled(node)) return null;
  const { serial, not_after, limited_by } = servedChain(node, node.home.tls.certificate);
  return { serial, not_after, ...(limited_by && { limited_by }), failure: node.renewalFailure };
}

function serverCertificate({ identity, home: { tls }, pairFailure }: Node): AgentStatus['server_certificate'] {
  if (!identity.services?.listener?.tls_cert_file) return undefined;
  const chain = existsSync(tls.names) ? certificatesIn(readFileSync(tls.names, 'utf8')) : [];
  return { chain: chain.join(''), failure: pairFailure };
}
