import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { rootCertificates } from 'node:tls';
import type { ClusterSpec } from '../../cluster/index.js';
import {
  acceptableFor,
  certificatesOf,
  chainOf,
  forgetFormerNamesKeys,
  forgetNamesCertificate,
  type KeptNamesCertificate,
  keepNamesCertificate,
  namesCertificate,
  namesLacking,
  pathToRoot,
  requestForNames,
} from '../../custody/index.js';
import { certifiedBy, type Environment } from '../../environment/index.js';
import { textOf } from '../../lib/index.js';
import {
  type ChainSummary,
  certificatesIn,
  chainSummary,
  hasCode,
  lifetimeLeft,
  QuorateError,
  reasonOf,
  summarizeChain,
} from '../../schema/index.js';
import { decodeJson, encodeJson } from '../../state/index.js';

/** Time for the command to answer. A CA may first look for a record in the DNS. */
const ANSWER_MS = 600_000;
/** A certificate is renewed when it, or a CA in its chain, expires within this part of its lifetime. */
const DUE_WITHIN = 1 / 3;

type Wanted = Pick<ClusterSpec, 'environment' | 'names' | 'names_certificate'>;
type Source = NonNullable<ClusterSpec['names_certificate']>;

/** What plans may know of the certificate, in the environment's store. */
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
  const state = present === undefined ? 'unusable' : stateOf(present, names, Date.now());
  try {
    if (
      state !== 'good' ||
      reissue ||
      (present && (await fileState(paths.root, source, chainOf(present))) !== 'same')
    ) {
      await keepNamesCertificate(working, await obtained(dirname(paths.root), spec.environment, source, names));
    }
  } catch (error) {
    const refusal = refused(names, source, error);
    if (state === 'unusable' || reissue) throw refusal;
    onFailure(new QuorateError(refusal.code, `${refusal.message}; the current one stays in use`, refusal.fix));
  }
  const kept = await namesCertificate(working);
  const chain = kept && chainOf(kept);
  if (chain) await store.put(RECORD, encodeJson(chain));
  if (chain?.limited_by && isDue(chain, Date.now())) {
    progress(
      `QRT-CERTIFICATE-EXPIRES: clients will reject the certificate of ${names[0]} from ${chain.not_after}, when the CA '${chain.limited_by.subject}' in its chain expires`,
    );
  }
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
  if (present && stateOf(present, names, Date.now()) !== 'unusable') return;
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
  const present = decodeJson(chainSummary, value.body, RECORD);
  const what = `the certificate of ${names[0]}`;
  if (source.command !== null) return isDue(present, Date.now()) ? `${what} is due for renewal` : null;
  return (await fileState(paths.root, source, present)) === 'replaced' ? `${what} was replaced in its file` : null;
}

async function rootsOf(projectDir: string, { roots }: Source): Promise<string> {
  return roots === null ? rootCertificates.join('\n') : certificatesOf(await readFile(resolve(projectDir, roots)));
}

async function obtained(projectDir: string, environment: string, source: Source, names: readonly string[]) {
  const roots = await rootsOf(projectDir, source);
  if (source.command !== null) {
    const { key, request } = await requestForNames(names);
    const certificates = await certifiedBy(projectDir, environment, source.command, request, ANSWER_MS);
    return acceptableFor(names, { key, certificates, roots }, Date.now());
  }
  const certificates = certificatesOf(await readFile(resolve(projectDir, source.certificate ?? '')));
  const key = textOf(await readFile(resolve(projectDir, source.key ?? '')), 'the private key');
  return acceptableFor(names, { key, certificates, roots }, Date.now());
}

/** Compares the certificate and the chain in the files with the current ones. A file that is not here changes nothing. */
async function fileState(root: string, source: Source, present: ChainSummary): Promise<'same' | 'replaced' | 'broken'> {
  if (source.certificate === null) return 'same';
  try {
    const given = certificatesIn(certificatesOf(await readFile(resolve(dirname(root), source.certificate))));
    const leaf = given.find(({ ca }) => !ca) ?? given[0];
    if (leaf === undefined) return 'broken';
    if (leaf.serialNumber !== present.serial) return 'replaced';
    const path = pathToRoot(leaf, given, certificatesIn(await rootsOf(dirname(root), source)), Date.now());
    if (path === undefined) return 'broken';
    return [undefined, summarizeChain(path).chain_digest].includes(present.chain_digest) ? 'same' : 'replaced';
  } catch (error) {
    return hasCode(error, 'ENOENT', 'EACCES') ? 'same' : 'broken';
  }
}

function stateOf(kept: KeptNamesCertificate, names: readonly string[], now: number): 'good' | 'due' | 'unusable' {
  const chain = chainOf(kept);
  if (Date.parse(chain.not_after) <= now || namesLacking(kept.certificate, names).length > 0) return 'unusable';
  return isDue(chain, now) ? 'due' : 'good';
}

function isDue(chain: ChainSummary, now: number): boolean {
  return lifetimeLeft(chain, now) < DUE_WITHIN;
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
