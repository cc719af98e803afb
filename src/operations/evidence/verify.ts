import { verify, X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { roleOf } from '../../custody/index.js';
import { tryParseJson } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import { statementIn } from './page.js';

/** A document of `quorate evidence --out`, with the files that were written beside it. */
export interface SignedDocument {
  readonly text: Uint8Array;
  readonly signature: Uint8Array;
  /** Certificate of who signed, and of the CA of operators that issued it. PEM. */
  readonly signer: Uint8Array;
  readonly authority: Uint8Array;
}

/** Who signed a document, when, and for which environment. */
export interface VerifiedEvidence {
  readonly environment: string;
  readonly year: number;
  /** When it was collected (ISO 8601), and by whom: `user@host`. */
  readonly collected: string;
  readonly collector: string;
  /** The role of the certificate that signed. */
  readonly role: 'operator';
  /** Serial number of that certificate. */
  readonly certificate: string;
  /** SHA-256 of the CA's certificate, as `openssl x509 -fingerprint -sha256` prints it. */
  readonly authority: string;
}

const statement = z.object({
  environment: z.string(),
  year: z.number(),
  collected: z.iso.datetime(),
  collector: z.string(),
});

/**
 * Checks that an operator signed a document. Jobs that may only plan have a certificate of the same CA, for the
 * role `observer`: what they sign is no evidence. Whether the CA is that of the environment is for the caller to
 * compare: whoever made the document may have made one as well.
 *
 * @throws QuorateError `QRT-EVIDENCE-SIGNATURE`
 */
export function verifyEvidence({ text, signature, ...files }: SignedDocument): VerifiedEvidence {
  const signer = certificateIn(files.signer, 'signer.pem');
  const authority = certificateIn(files.authority, 'authority.pem');
  if (!verify('sha256', text, signer.publicKey, signature)) {
    throw unsigned('it was changed after it was signed, or signer.pem is that of another document');
  }
  if (!authority.ca || !signer.checkIssued(authority) || !signer.verify(authority.publicKey)) {
    throw unsigned('the certificate in signer.pem was not issued by the CA in authority.pem');
  }
  const role = roleOf(signer);
  if (role !== 'operator') {
    throw unsigned(
      `it was signed with a certificate for ${role === undefined ? `"${signer.subject}"` : `the role ${role}`}; expected the role operator`,
    );
  }
  const said = statementOf(text);
  const [from, to] = [signer.validFrom, signer.validTo].map((time) => Date.parse(time)) as [number, number];
  const when = Date.parse(said.collected);
  if (when < from || when > to) {
    throw unsigned(`it is dated ${said.collected}, when the certificate that signed it was not valid`);
  }
  return { ...said, role, certificate: signer.serialNumber, authority: authority.fingerprint256 };
}

function statementOf(text: Uint8Array): z.infer<typeof statement> {
  const content = Buffer.from(text).toString('utf8');
  const read = statement.safeParse(content.startsWith('{') ? tryParseJson(content) : statementIn(content));
  if (read.success) return read.data;
  throw unsigned('it is neither a page nor the data of `quorate evidence`');
}

function certificateIn(pem: Uint8Array, file: string): X509Certificate {
  try {
    return new X509Certificate(pem);
  } catch {
    throw unsigned(`${file} next to it contains no certificate`);
  }
}

function unsigned(reason: string): QuorateError {
  return new QuorateError(
    'QRT-EVIDENCE-SIGNATURE',
    `this is not valid evidence: ${reason}`,
    'Ask for the document again, with everything that `quorate evidence --out` writes into an empty directory.',
  );
}
