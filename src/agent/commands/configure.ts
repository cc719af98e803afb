import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { removeDurably, writeDurably } from '../../lib/atomic-file.js';
import {
  type ConfigureRequest,
  credentialsIdOf,
  type Enrolment,
  hasPeerSeal,
  QuorateError,
} from '../../protocol/index.js';
import { ensurePair } from '../certificate/server-pair.js';
import { useCompanyNetwork } from '../company-network.js';
import { keptOptions } from '../configuration/new-options.js';
import { isEnrolled, mayRun, type Node, writeConfiguration } from '../node.js';
import { sealKeys } from '../seal/keys.js';
import { sealToken } from '../seal/token.js';
import { keepStorageCredentials } from '../snapshots/copies.js';
import { signatureOf } from '../state.js';

/**
 * Stores the runtime configuration, and starts the engine if it is not running. A running engine keeps the
 * configuration that it started with, unless it is still empty: then it is restarted, because it has to join with the
 * seal of its cluster.
 */
export async function configure(node: Node, request: ConfigureRequest): Promise<void> {
  if (!isEnrolled(node)) {
    throw new QuorateError(
      'QRT-NOT-ENROLLED',
      `${node.identity.machine_id} has no certificate yet and cannot run an engine`,
      'Enroll the machine first; a deploy does so.',
    );
  }
  await ensurePair(node);
  if (request.seal_token) sealToken(node.home).write({ token: request.seal_token });
  if (request.seal_keys) sealKeys(node.home).write({ keys: request.seal_keys });
  keepCredentials(node, request);
  keepAuthorities(node, request);
  keepStorageCredentials(node.home, request);
  const isNewCertificate = !node.identity.services?.listener && keepNamesCertificate(node, request);
  node.memory.update({ configuration: request.configuration, kept: await keptOptions(node, request.configuration) });
  useCompanyNetwork(node);
  writeConfiguration(node);
  if (!hasPeerSeal(request.configuration) && node.peerKeys.state) node.peerKeys.keep(null);
  await startConfigured(node);
  if (isNewCertificate && mayRun(node)) await node.supervisor.reload();
  await node.peerKeys.onChange();
}

/** Starts the engine if it may run; restarts one that is still empty and has read another configuration. */
export async function startConfigured(node: Node): Promise<void> {
  if (!mayRun(node)) return;
  const { supervisor, memory } = node;
  const wanted = signatureOf(memory.get(), node);
  const stale = supervisor.startedWith !== null && supervisor.startedWith !== wanted;
  if (stale && !memory.get().used && memory.get().listener === 'closed') await supervisor.restartAtOnce();
  else await supervisor.start();
}

/** @returns whether the certificate of the stack's own names is another one than before */
function keepNamesCertificate({ home }: Node, { configuration, names_certificate: given }: ConfigureRequest): boolean {
  const { names } = home.tls;
  if (!configuration.named) removeDurably(names);
  if (!given || (existsSync(names) && readFileSync(names, 'utf8') === given)) return false;
  writeDurably(names, given, home.engineReads);
  return true;
}

function keepAuthorities({ home }: Node, { configuration }: ConfigureRequest): void {
  const { seal, former_seal: former, ca_certificates: company } = configuration;
  const keep = (file: string, pem?: string) => (pem ? writeDurably(file, pem, home.engineReads) : removeDurably(file));
  keep(home.tls.sealCa, [seal, former].find((one) => one?.type === 'transit')?.ca_cert);
  keep(home.tls.companyCa, company);
}

/** Credentials that no seal of the configuration names any more are deleted. */
function keepCredentials({ home }: Node, { configuration, seal_credentials: credentials }: ConfigureRequest): void {
  if (credentials) writeDurably(home.sealCredentials, credentials, home.engineReads);
  else if (credentialsIdOf(configuration) === undefined) removeDurably(home.sealCredentials);
}

/**
 * Stores the signed certificate of the machine's own key, and the CAs that the machine trusts. The certificate
 * is written last, because its presence marks the machine as enrolled. A running engine reads it at once.
 */
export async function enrol(node: Node, enrolment: Enrolment): Promise<void> {
  const key = createPrivateKey(readFileSync(node.home.tls.key));
  if (!new X509Certificate(enrolment.certificate).checkPrivateKey(key)) {
    throw new QuorateError(
      'QRT-ENROL-KEY',
      `the certificate delivered to ${node.identity.machine_id} is not for this machine's key`,
      'Enroll the machine again: the request must be read from the machine that gets the certificate.',
    );
  }
  writeDurably(node.home.tls.serverCa, enrolment.server_ca, node.home.engineReads);
  writeDurably(node.home.tls.clientCa, enrolment.client_ca, node.home.engineReads);
  writeDurably(node.home.tls.certificate, enrolment.certificate, node.home.engineReads);
  await node.engine.forget();
  await node.supervisor.reload();
}
