import * as z from 'zod';
import { EngineError } from '../../engine/client/errors.js';
import type { NodeClient } from '../../engine/client/node-client.js';
import { enginePath } from '../../engine/client/path.js';

/** The CRL of one issuer of a PKI mount. */
export interface Crl {
  readonly mount: string;
  /** Its name, or else its id. */
  readonly issuer: string;
  /** Milliseconds since the epoch. */
  readonly nextUpdate: number;
}

const issuers = z.record(z.string(), z.object({ issuer_name: z.string().optional() })).catch({});

/** Reads the CRLs that a PKI mount serves. These paths need no token. */
export async function readCrls(engine: NodeClient, mount: string): Promise<Crl[]> {
  const request = { method: 'GET', path: enginePath(mount, 'issuers'), query: { list: 'true' } } as const;
  const listed = await engine.call(request).catch(ifRefused);
  const crls: Crl[] = [];
  for (const [id, { issuer_name }] of Object.entries(issuers.parse(listed?.data?.['key_info']))) {
    const pem = (await engine.read(`${mount}issuer/${id}/crl`).catch(ifRefused))?.['crl'];
    const nextUpdate = typeof pem === 'string' ? nextUpdateOf(pem) : null;
    if (nextUpdate !== null) crls.push({ mount, issuer: issuer_name || id, nextUpdate });
  }
  return crls;
}

/** A mount without issuers, and an issuer without a key, have no CRL. */
function ifRefused(error: unknown): null {
  if (error instanceof EngineError) return null;
  throw error;
}

/** Enough for the fields before the list of certificates, which may have many megabytes. */
const HEAD = 8_192;
/** In DER, as hex: a UTCTime or a GeneralizedTime. */
const TIME = String.raw`(?:170d|180f)((?:3\d){12,14})5a`;

/** `thisUpdate` and `nextUpdate` are the first two times in a CRL, and are adjacent (RFC 5280, section 5.1). */
function nextUpdateOf(pem: string): number | null {
  const der = Buffer.from(pem.slice(pem.indexOf('\n'), HEAD), 'base64').toString('hex');
  const time = new RegExp(TIME + TIME).exec(der)?.[2];
  if (time === undefined) return null;
  const digits = Buffer.from(time, 'hex').toString().padStart(14, '20');
  return Date.parse(digits.replace(/(....)(..)(..)(..)(..)(..)/, '$1-$2-$3T$4:$5:$6Z'));
}
