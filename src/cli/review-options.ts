import { type Command, InvalidArgumentError, Option } from 'commander';
import { FORMATS, type Format } from '../review/index.js';
import type { VariableOptions } from '../terraform/variables.js';

/** Options of all commands with a review. */
export interface ReportOptions extends VariableOptions {
  readonly securityOnly: boolean;
  readonly fail: boolean;
  readonly verbose: boolean;
  readonly details?: boolean;
  readonly ack?: string;
  readonly baseConfig?: string;
}

/** Description of `--ack`. */
const ACK_HELP = 'acknowledged findings, as the base has this file (default: review-acknowledgements.json)';

/** Adds the options that all commands with a review have. */
export function addReportOptions(command: Command): Command {
  return addVariableOptions(command)
    .option('--security-only', 'show only whether security gets weaker', false)
    .option('--fail', 'exit 3 for any change, for jobs that expect none', false)
    .addOption(detailsOption())
    .option('--verbose', 'like --details, with attributes that do not change', false)
    .option('--ack <file>', ACK_HELP)
    .option('--base-config <file>', 'cdk.tf.json of the base branch, to see whether prevent_destroy was removed');
}

/** Adds `--var` and `--var-file`, for every command that plans a stack. */
export function addVariableOptions(command: Command): Command {
  const collect = (value: string, earlier: readonly string[] = []) => [...earlier, value];
  const assignment = (value: string, earlier?: readonly string[]) => {
    // Commander would quote the value of an invalid argument, which may be a secret.
    if (!/^[\w-]+=/.test(value)) command.error('error: --var expects NAME=VALUE');
    return collect(value, earlier);
  };
  return command
    .option('--var <name=value>', 'set a Terraform variable that is no secret; can be repeated', assignment)
    .option('--var-file <file>', 'also read Terraform variables from this file; can be repeated', collect);
}

/** `--details`, for every command that prints a review. */
export function detailsOption(): Option {
  return new Option('--details', 'show every changed attribute, and every step with its reason').default(false);
}

/** `--format`, as one of the known forms. */
export function formatOption(): Option {
  return new Option('--format <form>', 'format of the report on standard output')
    .choices([...FORMATS])
    .default('terminal');
}

const BY_EXTENSION: Readonly<Record<string, Format>> = {
  md: 'markdown',
  html: 'html',
  json: 'json',
  sarif: 'sarif',
  txt: 'terminal',
};

/** `gl-code-quality-report.json`, as GitLab's manual calls it. */
const CODE_QUALITY = /code-?quality[\w-]*\.json$/;

/** A report file to write; its extension determines the format. */
export interface OutputFile {
  readonly path: string;
  readonly format: Format;
}

/** Collects `--out FILE`, which may be given more than once. */
export function collectOutput(path: string, earlier: readonly OutputFile[]): OutputFile[] {
  const format = CODE_QUALITY.test(path) ? 'codequality' : BY_EXTENSION[/\.([a-z]+)$/.exec(path)?.[1] ?? ''];
  if (format === undefined) {
    throw new InvalidArgumentError(
      `expected a name that ends in ${Object.keys(BY_EXTENSION)
        .map((name) => `.${name}`)
        .join(', ')}`,
    );
  }
  return [...earlier, { path, format }];
}

/** Number of a pull request. */
export function pullRequestNumber(text: string): number {
  if (!/^[1-9]\d{0,9}$/.test(text)) throw new InvalidArgumentError('expected the number of a pull request');
  return Number(text);
}
