import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { Command } from 'commander';
import { environmentOf } from '../environment/index.js';
import type { CommandIO } from '../lib/index.js';
import { operatorAuthorities } from '../operations/evidence/sign.js';
import { type VerifiedEvidence, verifyEvidence } from '../operations/evidence/verify.js';
import { QuorateError, reasonOf } from '../schema/index.js';
import { EXIT, runCommand, withExitCodes } from './exit.js';

interface Options {
  readonly authority?: string;
  readonly json: boolean;
}

/** `quorate evidence verify FILE`: who signed a document, when, and for which environment. */
export function verifyCommand(io: CommandIO): Command {
  const command = new Command('verify')
    .description(
      'verify that an operator of the environment signed a document of `quorate evidence --out`; a signature by the planning role is refused',
    )
    .summary('verify a signed document')
    .argument('<file>', 'the page or the data, next to the files that were written with it')
    .option(
      '--authority <fingerprint>',
      'SHA-256 fingerprint of the CA of operators, from a source that you trust (default: as this project knows it)',
    )
    .option('--json', 'print the result as JSON', false)
    .action((file: string, { authority, ...options }: Options, { parent }: Command) =>
      runCommand(io, EXIT.failed, async () => {
        // Below the whole program, `evidence` takes this option for its own.
        const json = options.json || parent?.opts()['json'] === true;
        const verified = verifyEvidence(read(resolve(io.cwd, file)));
        const known = authority === undefined ? await knownHere(io.cwd, verified.environment) : [authority];
        const isKnown = known.map(bare).includes(bare(verified.authority));
        if (!isKnown && known.length > 0) throw otherAuthority(verified);
        io.print(json ? JSON.stringify({ ...verified, proven: isKnown }, null, 2) : sentence(verified));
        if (isKnown) return EXIT.done;
        io.note(unproven(verified));
        return EXIT.cannotTell;
      }),
    );
  return withExitCodes(command, {
    0: 'signed by an operator of the environment',
    1: 'not signed by an operator, or modified',
    2: 'signed by an operator of a CA that is not known here',
  });
}

function read(file: string) {
  const beside = (name: string) => join(dirname(file), name);
  try {
    return {
      text: readFileSync(file),
      signature: readFileSync(`${file}.sig`),
      signer: readFileSync(beside('signer.pem')),
      authority: readFileSync(beside('authority.pem')),
    };
  } catch (error) {
    throw new QuorateError(
      'QRT-EVIDENCE-SIGNATURE',
      `the document cannot be verified: ${reasonOf(error)}`,
      'Put the files that `quorate evidence --out` wrote next to it: its signature (.sig), signer.pem and authority.pem.',
    );
  }
}

/** Fingerprints of the environment's CAs; none where the project or its store does not tell them. */
async function knownHere(cwd: string, environment: string): Promise<readonly string[]> {
  return await operatorAuthorities(environmentOf(cwd, environment)).catch(() => []);
}

/** A fingerprint without what tools write between and before its digits. */
function bare(fingerprint: string): string {
  return fingerprint
    .replace(/^.*=/, '')
    .replaceAll(/[^0-9a-f]/gi, '')
    .toLowerCase();
}

function sentence({ environment, year, collected, collector, authority }: VerifiedEvidence): string {
  return `evidence of ${environment} for ${year}, signed by its operator ${collector} on ${collected}\nCA of operators: ${authority}`;
}

function unproven({ environment }: VerifiedEvidence): string {
  return `This project does not know the CAs of ${environment}, so this CA could be forged. Compare its fingerprint with that of the certificate in the engine (vault read -field=certificate auth/quorate/certs/operator), or give that one with --authority.`;
}

function otherAuthority({ environment, authority }: VerifiedEvidence): QuorateError {
  return new QuorateError(
    'QRT-EVIDENCE-SIGNATURE',
    `the document proves nothing: the CA of ${environment} (${authority}) did not certify its signer`,
    'If the CAs were replaced since (`quorate certs rollover`), give the fingerprint that was noted before with --authority.',
  );
}
