import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { rootCertificates } from 'node:tls';
import * as z from 'zod';
import type { ClusterSpec } from '../../cluster/index.js';
import {
  acceptableFor,
  certificatesOf,
  forgetFormerNamesKeys,
  forgetNamesCertificate,
  type KeptNamesCertificate,
  keepNamesCertificate,
  namesCertificate,
  namesLacking,
  requestForNames,
} from '../../custody/index.js';
import { certifiedBy, type Environment } from '../../environment/index.js';
import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import { decodeJson, encodeJson } from '../../state/index.js';

/** Time for the command to answer. A CA may first look for a record in the DNS. */
const ANSWER_MS = 600_000;
/** A certificate is renewed when this part of its lifetime is over. */
const DUE_AFTER = 2 / 3;

type Wanted = Pick<ClusterSpec, 'environment' | 'names' | 'names_certificate'>;
type Source = NonNullable<ClusterSpec['names_certificate']>;

/** What plans may know of the certificate, in the environment's store. */
const record = z.object({ serial: z.string(), not_before: z.string(), not_after: z.string() });
const RECORD = 'cluster/names-certificate';

/**
 * Has a certificate for the stack's own names available: the current one, or a new one once two thirds of its lifetime
 * are over, its files have changed, or the names have. While the current one can be used, a failure is only told.
 *
 * @param reissue gets a new one in any case
 * @param onFailure receives such a failure
 * @returns undefined when the stack names no source for one
 * @throws QuorateError `QRT-NAMES-CERTIFICATE` when there is none that can be used
 */
export async function renewNamesCertificate(
  { paths, working, store }: Environment,
  spec: Wanted,
  progress: (line: string) => void,
  reissue = false,
  onFailure = ({ message, fix }: QuorateError): void => progress(`${message}. ${fix}`),
): Promise<KeptNamesCertificate | undefined> {
  const { names_certificate: source, names } = spec;
  if (source === null || names === null) {
    if (await store.get(RECORD)) await Promise.all([store.delete(RECORD), forgetNamesCertificate(working)]);
    return undefined;
  }
  const present = await namesCertificate(working);
  const state = present === undefined ? 'unusable' : stateOf(present.certificate, names, Date.now());
  try {
    if (state !== 'good' || reissue || (source.command === null && (await isOther(paths.root, source, present)))) {
      await keepNamesCertificate(working, await obtained(dirname(paths.root), spec.environment, source, names));
    }
  } catch (error) {
    const refusal = refused(names, source, error);
    if (state === 'unusable' || reissue) throw refusal;
    onFailure(new QuorateError(refusal.code, `${refusal.message}; the current one stays in use`, refusal.fix));
  }
  const kept = await namesCertificate(working);
  if (kept) await store.put(RECORD, encodeJson(recordOf(kept.certificate)));
  if (present && kept?.certificate !== present.certificate) {
    await forgetFormerNamesKeys(working).catch((error: unknown) => progress(reasonOf(error)));
  }
  return kept;
}

/**
 * Checks the files of a certificate that the next deploy cannot do without. Changes nothing.
 *
 * @param mustExist false for a plan that another computer may apply
 * @throws QuorateError `QRT-NAMES-CERTIFICATE`
 */
export async function checkNamesFiles(
  { paths, working }: Environment,
  spec: Wanted,
  mustExist: boolean,
): Promise<void> {
  const { names_certificate: source, names } = spec;
  if (source === null || source.command !== null || names === null) return;
  const present = await namesCertificate(working);
  if (present && stateOf(present.certificate, names, Date.now()) !== 'unusable') return;
  await obtained(dirname(paths.root), spec.environment, source, names).catch((error: unknown) => {
    if (mustExist || !hasCode(error, 'ENOENT')) throw refused(names, source, error);
  });
}

/** Why the next deploy has something to do for this certificate, as a plan says it; null when it has not. */
export async function namesCertificateDue(
  { paths, store }: Pick<Environment, 'paths' | 'store'>,
  { names, names_certificate: source }: Wanted,
): Promise<string | null> {
  if (source === null || names === null) return null;
  const value = await store.get(RECORD);
  if (!value) return null;
  const present = decodeJson(record, value.body, RECORD);
  const what = `the certificate of ${names[0]}`;
  if (source.command !== null) return isPastDue(present, Date.now()) ? `${what} is due for renewal` : null;
  const file = await leafIn(dirname(paths.root), source).catch(() => undefined);
  return file && file.serialNumber !== present.serial ? `${what} was replaced in its file` : null;
}

async function obtained(projectDir: string, environment: string, source: Source, names: readonly string[]) {
  const roots =
    source.roots === null
      ? rootCertificates.join('\n')
      : certificatesOf(await readFile(resolve(projectDir, source.roots)));
  if (source.command !== null) {
    const { key, request } = await requestForNames(names);
    const certificates = await certifiedBy(projectDir, environment, source.command, request, ANSWER_MS);
    return acceptableFor(names, { key, certificates, roots }, Date.now());
  }
  const [certificates, key] = await Promise.all(
    [source.certificate, source.key].map((file) => readFile(resolve(projectDir, file ?? ''), 'utf8')),
  );
  return acceptableFor(names, { key: key ?? '', certificates: certificates ?? '', roots }, Date.now());
}

/** Whether the file has another certificate than the current one. A file that is not here changes nothing. */
async function isOther(root: string, source: Source, present: KeptNamesCertificate | undefined): Promise<boolean> {
  const file = await readFile(resolve(dirname(root), source.certificate ?? '')).catch(() => undefined);
  if (file === undefined) return false;
  try {
    return new X509Certificate(file).serialNumber !== new X509Certificate(present?.certificate ?? '').serialNumber;
  } catch {
    // Loading it reports what is wrong with it.
    return true;
  }
}

async function leafIn(projectDir: string, { certificate }: Source): Promise<X509Certificate> {
  return new X509Certificate(await readFile(resolve(projectDir, certificate ?? '')));
}

function stateOf(certificate: string, names: readonly string[], now: number): 'good' | 'due' | 'unusable' {
  const present = recordOf(certificate);
  if (Date.parse(present.not_after) <= now || namesLacking(certificate, names).length > 0) return 'unusable';
  return isPastDue(present, now) ? 'due' : 'good';
}

function isPastDue({ not_before, not_after }: z.infer<typeof record>, now: number): boolean {
  const [begin, end] = [Date.parse(not_before), Date.parse(not_after)];
  return now > begin + (end - begin) * DUE_AFTER;
}

function recordOf(certificate: string): z.infer<typeof record> {
  const { serialNumber, validFrom, validTo } = new X509Certificate(certificate);
  return {
    serial: serialNumber,
    not_before: new Date(validFrom).toISOString(),
    not_after: new Date(validTo).toISOString(),
  };
}

function refused(names: readonly string[], source: Source, error: unknown): QuorateError {
  const from =
    source.command === null ? `the files ${source.certificate} and ${source.key}` : `\`${source.command.join(' ')}\``;
  return new QuorateError(
    'QRT-NAMES-CERTIFICATE',
    `there is no new certificate for ${names.join(', ')} from ${from}: ${reasonOf(error)}`,
    'Nodes keep their certificate. A command has to read a request (PKCS #10, PEM) and print the certificate with its chain. Files are PEM, and paths are relative to the project. Fix this, then run it again.',
    { cause: error },
  );
}
