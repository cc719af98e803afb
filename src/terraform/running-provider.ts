import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { mirroredScript } from '../distribution/index.js';
import { passwordAccess } from '../lib/index.js';
import { type HandOver, providerMayApply, type RunOptions, runVariables, SERVES_PROCESS } from '../schema/index.js';
import { PROVIDER } from '../schema/resources/index.js';

const REATTACH = 'TF_REATTACH_PROVIDERS';

/** With two blocks of the provider, one process would get two configurations. */
const withOneProvider = z.object({
  terraform: z.object({ required_providers: z.object({ [PROVIDER.name]: z.object({ version: z.string() }) }) }),
  provider: z.object({ [PROVIDER.name]: z.tuple([z.unknown()]) }),
});

interface Running {
  /** Differs for another version, and for a directory that was made again. */
  readonly of: string;
  readonly script: string;
  readonly child: ChildProcess;
  /** Null when it does not serve: the provider of an earlier release refuses. */
  readonly socket: Promise<string | null>;
  readonly ended: Promise<unknown>;
}

/** One process of Quorate's provider for `terraform plan`, `show` and `apply`, which would start it six times. */
export class RunningProvider {
  #running: Running | undefined;
  /** Terraform gets them too, in case it starts a provider itself. */
  #options: Readonly<Record<string, string>>;

  /** @param env the variables that it starts with */
  constructor(
    options?: RunOptions,
    readonly env = process.env,
  ) {
    this.#options = runVariables(options);
  }

  /** Ends the provider, so that its next start has these options too. */
  async addOptions(options: RunOptions): Promise<void> {
    this.#options = { ...this.#options, ...runVariables(options) };
    await this.end();
  }

  /** Changes these variables, and ends a provider that has other values. */
  async setVariables(variables: NodeJS.ProcessEnv): Promise<void> {
    if (Object.entries(variables).every(([name, value]) => this.env[name] === value)) return;
    Object.assign(this.env, variables);
    await this.end();
  }

  /** Starts the provider that is in a stack's directory, unless it runs. Does nothing where there is none. */
  start(dir: string): void {
    const version = this.env[REATTACH] === undefined ? versionIn(dir) : null;
    const script = version === null ? null : mirroredScript(dir, version);
    const of = script !== null && existsSync(script) ? `${script} ${statSync(dir).ino}` : undefined;
    if (of === this.#running?.of) return;
    void this.end();
    if (of === undefined || script === null) return;
    this.#running = { of, script, ...launch(script, dir, { ...this.env, ...this.#options }) };
  }

  /**
   * Starts the provider in this script, and returns the variables with which Terraform uses it.
   *
   * @param env further variables of the provider
   */
  async startScript(script: string, env: NodeJS.ProcessEnv): Promise<Readonly<Record<string, string>>> {
    this.#running = { of: script, script, ...launch(script, dirname(script), { ...this.env, ...env }) };
    if ((await this.#running.socket) === null) throw new Error(`the provider ${script} did not start`);
    return await this.#reattach();
  }

  /** Variables with which Terraform uses it. If it does not run, Terraform starts the provider itself. */
  async variables(dir: string): Promise<Readonly<Record<string, string>>> {
    this.start(dir);
    return await this.#reattach();
  }

  /**
   * The same for the apply of its plan, which has to {@link handOver} then. It is not used if its files are gone.
   */
  async variablesToApply(): Promise<Readonly<Record<string, string>>> {
    const { child, script = '' } = this.#running ?? {};
    const serves = child?.exitCode === null && child.signalCode === null && existsSync(script);
    return serves && providerMayApply(process) ? await this.#reattach() : this.#options;
  }

  /** Says that the review has accepted the plan. The sign is a space, which the providers of earlier releases ignore. */
  accept(): void {
    this.#running?.child.stdin?.on('error', () => undefined).write(' ');
  }

  /** From now on the provider ends with this process, and outlives the command: a closed terminal loses no state. */
  handOver(terraform: number, variables: HandOver['variables']): void {
    const message: HandOver = { terraform, variables };
    this.#running?.child.stdin?.on('error', () => undefined).end(`${JSON.stringify(message)}\n`);
  }

  async #reattach(): Promise<Readonly<Record<string, string>>> {
    const { child, socket } = this.#running ?? {};
    const path = await socket;
    if (!path) return this.#options;
    // `Test` keeps Terraform from ending the process.
    const running = { Protocol: 'grpc', ProtocolVersion: 6, Pid: child?.pid, Test: true };
    return {
      ...this.#options,
      [REATTACH]: JSON.stringify({ [PROVIDER.source]: { ...running, Addr: { Network: 'unix', String: path } } }),
    };
  }

  async end(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.child.kill('SIGTERM');
    await running?.ended;
  }
}

/** Whether `terraform init` has run here, and for this version of the provider: a plan with a running one cannot tell. */
export function wasInitialized(dir: string, env: NodeJS.ProcessEnv): boolean {
  const data = resolve(dir, env['TF_DATA_DIR'] || '.terraform');
  const version = versionIn(dir);
  return existsSync(version === null ? data : join(data, 'providers', PROVIDER.source, version));
}

function versionIn(dir: string): string | null {
  try {
    const configuration = withOneProvider.parse(JSON.parse(readFileSync(join(dir, 'cdk.tf.json'), 'utf8')));
    return configuration.terraform.required_providers[PROVIDER.name].version;
  } catch {
    return null;
  }
}

function launch(script: string, dir: string, env: NodeJS.ProcessEnv): Omit<Running, 'of' | 'script'> {
  const child = spawn(process.execPath, [script], {
    cwd: dir,
    env: { ...env, ...passwordAccess(), [SERVES_PROCESS]: String(process.pid) },
    stdio: ['pipe', 'pipe', 'ignore'],
    // Ctrl-C reaches it through Terraform.
    detached: true,
  });
  const ended = new Promise<null>((done) => child.once('exit', () => done(null)).once('error', () => done(null)));
  const said = new Promise<string>((done) => createInterface({ input: child.stdout }).once('line', done));
  return { child, ended, socket: Promise.race([said, ended]) };
}
