import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { environmentOf, notDeployed } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { collectEvidence } from '../operations/evidence/collect.js';
import type { Evidence } from '../operations/evidence/evidence.js';
import { evidencePage } from '../operations/evidence/page.js';
import { evidenceSigner } from '../operations/evidence/sign.js';
import { maskShapes, paintFor, QuorateError, reasonOf } from '../schema/index.js';
import { verifyCommand } from './evidence-verify.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { table } from './render/table.js';

const HELP = `
It is collected from the journal of the environment. Anything that is not recorded there is listed as missing.

With --out it writes a page and its data, each with a signature of the environment's operator, and the certificates that
\`quorate evidence verify\` needs: signer.pem and authority.pem.`;

interface Options {
  readonly year?: number;
  readonly out?: string;
  readonly json: boolean;
}

/** `quorate evidence ENV --year 2026`: what auditors ask for. `quorate evidence verify FILE` tells who signed it. */
export function evidenceCommand(io: CommandIO = processIO): Command {
  const command = environmentCommand('evidence', 'prod')
    .description(
      'report who deployed what with whose approval, key ceremonies, restore drills, renewed certificates and keys, and lost machines of one year, as a signed page',
    )
    // Required, but not for the command below, which has options of its own.
    .option('--year <year>', 'year (UTC)', yearOf)
    .enablePositionalOptions()
    .addCommand(verifyCommand(io))
    .option('--out <dir>', 'directory for the signed page and its data')
    .option('--json', 'print the data as JSON', false)
    .addHelpText('after', HELP)
    .action(async (name: string, { year, out, json }: Options, command: Command) => {
      if (year === undefined) command.error("error: required option '--year <year>' not specified");
      const environment = environmentOf(io.cwd, name);
      const collected = await collectEvidence(environment, year);
      if (collected === undefined) throw notDeployed(environment);
      const evidence = withoutSecrets(collected);
      if (out !== undefined) {
        const { certificate, authority, fingerprint, sign } = await evidenceSigner(environment);
        const base = `evidence-${name}-${year}`;
        const signed = {
          [`${base}.html`]: evidencePage(evidence, fingerprint),
          [`${base}.json`]: `${JSON.stringify(evidence, null, 2)}\n`,
        };
        const signatures = Object.entries(signed).map(([file, text]) => [`${file}.sig`, sign(text)] as const);
        const dir = resolve(io.cwd, out);
        write(dir, {
          ...signed,
          ...Object.fromEntries(signatures),
          'signer.pem': certificate,
          'authority.pem': authority,
        });
        io.note(`wrote ${base}.html and ${base}.json, signed, to ${relative(io.cwd, dir) || '.'}`);
      }
      io.print(json ? JSON.stringify(evidence, null, 2) : summary(evidence, io));
    });
  return withExitCodes(command, { 0: 'reported', 1: 'failed' });
}

/** Errors and approvals are free texts, in which somebody may have written a secret. */
function withoutSecrets(evidence: Evidence): Evidence {
  return JSON.parse(JSON.stringify(evidence), (_, value) => (typeof value === 'string' ? maskShapes(value) : value));
}

function write(dir: string, files: Readonly<Record<string, string | Uint8Array>>): void {
  try {
    mkdirSync(dir, { recursive: true });
    for (const [name, content] of Object.entries(files)) writeFileSync(join(dir, name), content);
  } catch (error) {
    throw new QuorateError(
      'QRT-EVIDENCE-FOLDER',
      `the evidence cannot be written to ${dir}: ${reasonOf(error)}`,
      'Specify another directory with --out, or get write permission.',
    );
  }
}

function summary(evidence: Evidence, { interactive, env }: CommandIO): string {
  const { deploys, ceremonies, restore_drills, renewals, losses, others, missing } = evidence;
  const failed = (operations: Evidence['deploys']) =>
    String(operations.filter(({ outcome }) => outcome !== 'done').length);
  const rows = Object.entries({ deploys, ceremonies, 'restore drills': restore_drills, renewals, others }).map(
    ([name, operations]) => [name, String(operations.length), failed(operations)],
  );
  return [
    ...table(['WHAT', 'ON RECORD', 'NOT DONE'], rows, paintFor(interactive, env)),
    `\n${losses.length} machines lost`,
    ...missing.map((note) => `missing: ${note}`),
  ].join('\n');
}

function yearOf(text: string): number {
  const year = Number(text);
  if (/^\d{4}$/.test(text) && year >= 2000) return year;
  throw new InvalidArgumentError('Expected a year such as 2026.');
}
