import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { rootCertificates } from 'node:tls';
import { execa } from 'execa';
import { readSpec } from '../cluster/index.js';
import {
  bundle,
  certificatesOf,
  namesCertificate,
  type SignCa,
  type Signer,
  type WorkingStore,
} from '../custody/index.js';
import { howItFailed, inTime, writeFileAtomically } from '../lib/index.js';
import { type CaLocation, QuorateError, reasonOf } from '../schema/index.js';
import type { EnvironmentStore } from '../state/index.js';
import type { EnvironmentPaths } from './paths.js';

/** Limit for the signing command: a deploy does not wait for a person who has to approve a certificate. */
const ANSWER_MS = 120_000;

/**
 * Has a customer's own CA sign, with the command that the project names: it reads a request and prints the
 * certificate with its issuers. It runs as the user who deploys, with that user's environment variables.
 */
export function vouchBy(projectDir: string, environment: string, { roots, sign }: CaLocation): SignCa {
  return async (request) => {
    try {
      const trusted = certificatesOf(await readFile(resolve(projectDir, roots)));
      return { certificates: await certifiedBy(projectDir, environment, sign, request, ANSWER_MS), roots: trusted };
    } catch (error) {
      throw new QuorateError(
        'QRT-AUTHORITY',
        `the CA of ${environment} could not be certified by \`${sign.join(' ')}\`: ${reasonOf(error)}`,
        'Nothing was created. The command has to read a request (PKCS #10, PEM) and print the certificate with its chain. `roots` is a file of certificates in PEM, or of one in DER. Paths are relative to the project.',
        { cause: error },
      );
    }
  };
}

/**
 * Gives a certificate request to a command of the project, as the user who runs Quorate and with that user's variables.
 *
 * @returns the certificates that it prints, PEM
 * @throws Error with how it ended, and little of its output: it works with keys, and errors reach the journal
 */
export async function certifiedBy(
  projectDir: string,
  environment: string,
  [file = '', ...args]: readonly string[],
  request: string,
  timeout: number,
): Promise<string> {
  const env = { QUORATE_ENVIRONMENT: environment };
  const options = { cwd: projectDir, input: request, timeout, env, encoding: 'buffer', reject: false } as const;
  const ended = await inTime(execa(file, args, options), timeout);
  if (ended.failed) throw new Error(howItFailed(ended));
  return certificatesOf(ended.stdout);
}

/** What of an open environment tells its CAs. */
interface Opened {
  readonly paths: EnvironmentPaths;
  readonly signer: Signer;
  readonly working: WorkingStore;
  readonly store: EnvironmentStore;
}

/**
 * Writes the CAs that clients have to trust to a file.
 *
 * @param file absolute path. @default the file that `quorate env` names
 * @returns its path
 */
export async function publishAuthorities(
  { paths, signer, working, store }: Opened,
  file = join(paths.home, 'ca.pem'),
): Promise<string> {
  const { server, anchors } = await signer.authorities();
  const named = await namesCertificate(working);
  const expected = (await readSpec(store))?.client_tls;
  const roots = expected ? (expected.roots ?? `${rootCertificates.join('\n')}\n`) : named?.anchor;
  // In a fresh checkout the environment has no directory yet if its store is elsewhere.
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeFileAtomically(file, bundle([...server, ...anchors, ...(roots ? [roots] : [])]), { mode: 0o644 });
  return file;
}
