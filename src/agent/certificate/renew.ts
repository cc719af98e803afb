import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { writeDurably } from '../../lib/atomic-file.js';
import { CERTIFICATE_MOUNT, certificatesIn, RENEWAL_MOUNT, reasonOf } from '../../protocol/index.js';
import { certificateRequest } from '../keys/keys.js';
import { isEnrolled, type Node } from '../node.js';

/**
 * Gets a new certificate for this machine's key from the cluster's own issuer. The node logs in with its present
 * certificate and asks for the same names. The private key stays the same and never leaves the machine.
 *
 * @throws Error when the certificate is not for this machine's key, or its issuer is under no CA that the node
 * trusts.
 */
async function renew(node: Node): Promise<X509Certificate> {
  const { identity, home } = node;
  const { certificate, serverCa } = home.tls;
  const present = readFileSync(certificate, 'utf8');
  const ca = readFileSync(serverCa, 'utf8');
  const engine = node.engine.asMember();
  try {
    const name = `quorate-node-${identity.machine_id}`;
    const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login(name);
    const csr = certificateRequest(home, identity.machine_id);
    const names = namesOf(new X509Certificate(present));
    const { data } = await engine
      .withToken(client_token)
      .write(`${RENEWAL_MOUNT}/sign/${identity.machine_id}`, { csr, common_name: identity.machine_id, ...names });
    const issuer = String(data?.['issuing_ca']).trim();
    const issued = [String(data?.['certificate']).trim(), issuer, ...chainTail(present, issuer)]
      .join('\n')
      .concat('\n');
    const parsed = assertUsable(issued, ca, home.tls.key);
    writeDurably(certificate, issued, home.engineReads);
    return parsed;
  } finally {
    await engine.close();
  }
}

/** The CA certificates above the issuer, taken from the current chain; their root may be the customer's own. */
function chainTail(present: string, issuer: string): string[] {
  const [, ...came] = certificatesIn(present);
  const under = new X509Certificate(issuer);
  const first = came.findIndex((one) => under.checkIssued(one) && under.verify(one.publicKey));
  return first < 0 ? [] : came.slice(first).map((one) => one.toString().trim());
}

function assertUsable(issued: string, ca: string, keyFile: string): X509Certificate {
  const [leaf, issuer] = certificatesIn(issued);
  if (!leaf || !issuer) throw new Error("the cluster's issuer returned no certificate and issuer");
  if (!leaf.checkPrivateKey(createPrivateKey(readFileSync(keyFile)))) {
    throw new Error("the cluster's issuer returned a certificate that is not for this machine's key");
  }
  const isTrusted = certificatesIn(ca).some((authority) => issuer.verify(authority.publicKey));
  if (!isTrusted || !leaf.verify(issuer.publicKey)) {
    throw new Error("this node does not trust the CA of the cluster's issuer");
  }
  return leaf;
}

/** The names in the certificate, in the order that the node's policy on the engine demands. */
function namesOf({ subjectAltName = '' }: X509Certificate): { alt_names: string; ip_sans: string } {
  const entries = subjectAltName.split(', ');
  const of = (kind: string) =>
    entries
      .flatMap((entry) => (entry.startsWith(kind) ? [entry.slice(kind.length)] : []))
      .toSorted()
      .join(',');
  return { alt_names: of('DNS:'), ip_sans: of('IP Address:') };
}

/** Fractions of a certificate's lifetime: it is renewed between `FROM` and `FROM + SPAN`. */
const FROM = 0.6;
const SPAN = 0.15;

/**
 * When to renew a certificate: well before it expires, and at a different time on each machine, so that they do not all
 * ask at once.
 *
 * @returns milliseconds since the epoch
 */
export function renewalDue({ validFrom, validTo }: { validFrom: string; validTo: string }, machineId: string): number {
  const [begin, end] = [Date.parse(validFrom), Date.parse(validTo)];
  const share = createHash('sha256').update(machineId).digest().readUInt16BE(0) / 65_536;
  return begin + (end - begin) * (FROM + SPAN * share);
}

const POLL_MS = 60_000;
/** A certificate that expires within this time is checked more often. */
const SHORT_MS = 3_600_000;
const SHORT_POLL_MS = 1_000;

/**
 * Renews a member's certificate before it expires, without an operator. Failed attempts are repeated during the last
 * quarter of the certificate's lifetime; after that an operator has to run `quorate certs renew`.
 *
 * @param renewed called after each renewal
 */
export function keepRenewing(node: Node, renewed: () => Promise<void>): void {
  const poll = async (): Promise<void> => {
    const wait = await renewWhenDue(node, renewed).catch((error: unknown) => {
      const reason = reasonOf(error);
      if (node.renewalFailure === null) node.log.warn({ reason }, 'the certificate was not renewed');
      node.renewalFailure = reason;
      return POLL_MS;
    });
    setTimeout(() => void poll(), wait).unref();
  };
  void poll();
}

async function renewWhenDue(node: Node, renewed: () => Promise<void>): Promise<number> {
  if (!isEnrolled(node)) return SHORT_POLL_MS;
  const present = new X509Certificate(readFileSync(node.home.tls.certificate));
  const left = Date.parse(present.validTo) - Date.now();
  const wait = left < SHORT_MS ? SHORT_POLL_MS : POLL_MS;
  if (!node.memory.get().admitted || Date.now() < renewalDue(present, node.identity.machine_id)) return wait;
  const issued = await renew(node);
  await renewed();
  node.renewalFailure = null;
  node.log.info({ serial: issued.serialNumber, not_after: issued.validTo }, 'the certificate was renewed');
  return wait;
}
