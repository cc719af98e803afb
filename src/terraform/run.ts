import { spawn } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readFileSync, readSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { execa } from 'execa';
import * as z from 'zod';
import { passwordAccess, tryParseJson } from '../lib/index.js';
import { EXEC_ENVIRONMENT, isBefore, maskShapes, QuorateError, STACK_UNLOCK } from '../schema/index.js';
import { stateErrorIn, stateWrapper } from './shared-state.js';

/** Name or path of the binary, as cdktf reads it: Terraform or OpenTofu. */
export function terraformBinary(env = process.env): string {
  return env['TERRAFORM_BINARY_NAME'] || 'terraform';
}

interface TerraformRun {
  readonly succeeded: boolean;
  /** Whether Ctrl-C or SIGTERM interrupted it. */
  readonly interrupted: boolean;
  /** Its whole output: standard output and standard error, in order. */
  readonly output: string;
  /** Why a shared state could not be locked, read or saved. */
  readonly stateError: string | null;
}

export interface TerraformOptions {
  /** Directory of the stack. */
  readonly dir: string;
  /** All its variables, which also select the binary. @default those of this process */
  readonly env?: NodeJS.ProcessEnv;
  /** Receives the id of its process at once. @default none */
  readonly onStart?: (pid: number) => void;
  /** Receives every line as soon as it is printed. @default none */
  readonly onLine?: (line: string) => void;
  /** Called after an interruption was passed on to Terraform. @default none */
  readonly onInterrupt?: () => void;
}

/**
 * Runs Terraform in its own session, with its output in a file. Terraform therefore gets exactly one SIGINT, however
 * often the user presses Ctrl-C, and stops in order. If this process dies or its terminal is closed, Terraform still
 * finishes its work and saves the state, which a broken pipe would prevent.
 *
 * @throws QuorateError `QRT-TERRAFORM` when it cannot be started
 */
export async function runTerraform(args: readonly string[], options: TerraformOptions): Promise<TerraformRun> {
  const { env = process.env } = options;
  const scratch = mkdtempSync(join(tmpdir(), 'quorate-terraform-'));
  const file = join(scratch, 'output');
  const output = openSync(file, 'a', 0o600);
  let interrupted = false;
  try {
    const wrapper = stateWrapper(options.dir);
    const [program = '', ...words] = [...wrapper, terraformBinary(env), ...args];
    const child = spawn(program, words, {
      cwd: options.dir,
      env: { ...env, ...unlockedStacks(env), ...passwordAccess(), TF_IN_AUTOMATION: '1' },
      stdio: ['ignore', output, output],
      detached: true,
    });
    if (child.pid !== undefined) options.onStart?.(child.pid);
    const interrupt = () => {
      if (!interrupted) child.kill(wrapper.length > 0 ? 'SIGTERM' : 'SIGINT');
      interrupted = true;
      options.onInterrupt?.();
    };
    process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
    const tail = options.onLine && new FileTail(file, options.onLine);
    try {
      const code = await new Promise<number | null>((resolve, reject) => {
        child.once('error', (error) => reject(cannotStart(terraformBinary(env), error)));
        child.once('exit', resolve);
      });
      tail?.close();
      const printed = readFileSync(file, 'utf8');
      const stateError = wrapper.length > 0 && code !== 0 ? stateErrorIn(printed) : null;
      return { succeeded: code === 0, interrupted, output: printed, stateError };
    } finally {
      process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
      tail?.close();
    }
  } finally {
    closeSync(output);
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Under `quorate exec`, lets Terraform plan the configuration stacks of that environment. */
function unlockedStacks(env: NodeJS.ProcessEnv): Record<string, string> {
  const name = env[EXEC_ENVIRONMENT];
  return name ? { [STACK_UNLOCK]: name } : {};
}

function cannotStart(program: string, error: Error): QuorateError {
  return new QuorateError(
    'QRT-TERRAFORM',
    `${program} does not run: ${error.message}`,
    '`quorate doctor` shows what is missing.',
  );
}

/**
 * The JSON form of a plan file.
 *
 * @param dir - initialised directory of the stack, where the providers are
 * @throws QuorateError `QRT-REVIEW-PLAN` when Terraform cannot show it, `QRT-TERRAFORM` when it cannot be started
 */
export async function showPlan(path: string, dir: string, env = process.env): Promise<string> {
  const program = terraformBinary(env);
  const shown = await execa(program, ['show', '-json', '-no-color', path], {
    cwd: dir,
    env,
    extendEnv: false,
    reject: false,
    stdin: 'ignore',
    maxBuffer: 520 * 1024 * 1024,
  });
  if (shown.exitCode === 0) return shown.stdout;
  if (shown.exitCode === undefined && shown.code === 'ENOENT')
    throw cannotStart(program, new Error('it is not on PATH'));
  throw planningFailed(`${program} cannot show the plan ${path}`, shown.stderr || shown.shortMessage || '');
}

/** An error that carries the end of what a program printed, without what looks like a secret. */
export function planningFailed(
  what: string,
  output: string,
  fix = 'Fix the error above, then run the command again.',
): QuorateError {
  const lines = maskShapes(output)
    .split('\n')
    .filter((line) => line.trim() !== '');
  const end = lines.slice(-40).join('\n');
  return new QuorateError('QRT-REVIEW-PLAN', end === '' ? what : `${what}:\n${end}`, fix);
}

const INTERVAL_MS = 50;

/** Reads a file while another process writes to it, and passes on each complete line once. */
export class FileTail {
  readonly #file: number;
  readonly #timer: NodeJS.Timeout;
  readonly #decoder = new StringDecoder('utf8');
  readonly #buffer = Buffer.alloc(64 * 1024);
  #rest = '';
  #closed = false;

  constructor(
    path: string,
    private readonly onLine: (line: string) => void,
  ) {
    this.#file = openSync(path, 'r');
    this.#timer = setInterval(() => this.#read(), INTERVAL_MS);
  }

  /** Passes on the last lines and stops. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    clearInterval(this.#timer);
    this.#read();
    if (this.#rest !== '') this.onLine(this.#rest);
    closeSync(this.#file);
  }

  #read(): void {
    for (;;) {
      const count = readSync(this.#file, this.#buffer, 0, this.#buffer.length, null);
      if (count === 0) return;
      const lines = (this.#rest + this.#decoder.write(this.#buffer.subarray(0, count))).split(/\r?\n/);
      this.#rest = lines.pop() ?? '';
      for (const line of lines) this.onLine(line);
    }
  }
}

type Version = readonly [major: number, minor: number];

/** `replace_triggered_by`, which stacks use, came with this version; older ones are not tested. */
export const OLDEST_TERRAFORM: Version = [1, 2];

/** Features that some stacks use, with the version of Terraform and of OpenTofu that they need. */
const LATER: readonly {
  readonly since: Version;
  readonly what: string;
  readonly uses: (terraform: Settings) => boolean;
}[] = [
  { since: [1, 10], what: 'use_lockfile of the S3 backend', uses: ({ backend }) => backend?.s3?.use_lockfile === true },
  { since: [1, 6], what: 'a saved plan on HCP Terraform', uses: ({ cloud }) => cloud !== undefined },
];

const settings = z.object({
  backend: z.object({ s3: z.object({ use_lockfile: z.unknown() }).partial().optional() }).optional(),
  cloud: z.unknown().optional(),
});
type Settings = z.output<typeof settings>;

const versionOutput = z.object({ terraform_version: z.string() });

/** Version of a binary, by default the one that stacks are deployed with, or null when it does not run. */
export async function terraformVersion(binary = terraformBinary(), variables = process.env): Promise<string | null> {
  const env = { ...variables, CHECKPOINT_DISABLE: '1' };
  const asked = await execa(binary, ['version', '-json'], { env, reject: false, stdin: 'ignore' });
  return versionOutput.safeParse(tryParseJson(asked.stdout ?? '')).data?.terraform_version ?? null;
}

/**
 * The oldest version that can deploy a stack, and what needs it.
 *
 * @param configuration - text of its `cdk.tf.json`
 */
export function neededTerraform(configuration: string): { readonly version: Version; readonly what: string | null } {
  const { terraform } = z
    .object({ terraform: settings.catch({}) })
    .parse({ terraform: {}, ...JSON.parse(configuration) });
  const later = LATER.find(({ uses }) => uses(terraform));
  return { version: later?.since ?? OLDEST_TERRAFORM, what: later?.what ?? null };
}

/** @throws QuorateError `QRT-TERRAFORM` when there is none, or when it is too old for the stack. */
export function assertTerraform(found: string | null, configuration: string): void {
  const { version, what } = neededTerraform(configuration);
  if (found !== null && !isBefore(found, version.join('.'), 2)) return;
  const needed = `${version.join('.')} or newer`;
  const why = what === null ? '' : `, for ${what}`;
  const binary = terraformBinary();
  throw new QuorateError(
    'QRT-TERRAFORM',
    found === null
      ? `${binary} is not on PATH, or does not run: Terraform ${needed} is needed${why}`
      : `${binary} is version ${found}: ${needed} is needed${why}`,
    `Install Terraform ${needed} (https://developer.hashicorp.com/terraform/install), or OpenTofu ${needed} ` +
      '(https://opentofu.org/docs/intro/install) and `export TERRAFORM_BINARY_NAME=tofu`.',
  );
}
