import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import * as z from 'zod';
import { mirroredScript } from '../distribution/index.js';
import { SERVES_PROCESS } from '../schema/index.js';
import { PROVIDER } from '../schema/resources/index.js';

const REATTACH = 'TF_REATTACH_PROVIDERS';

/** With two blocks of the provider, one process would get two configurations. */
const withOneProvider = z.object({
  terraform: z.object({ required_providers: z.object({ [PROVIDER.name]: z.object({ version: z.string() }) }) }),
  provider: z.object({ [PROVIDER.name]: z.tuple([z.unknown()]) }),
});

interface Running {
  /** Differs for another version, and for a folder that was made again. */
  readonly of: string;
  readonly child: ChildProcess;
  /** Null when it does not serve: the provider of an earlier release refuses. */
  readonly socket: Promise<string | null>;
  readonly ended: Promise<unknown>;
}

/**
 * One process of Quorate's provider for `terraform plan` and `show`, which would start it four times. An apply starts
 * its own: that one has to outlive this command, and to end with Terraform.
 */
export class PlanningProvider {
  #running: Running | undefined;

  /** Starts the provider that lies in a stack's folder, unless it runs. Does nothing where there is none. */
  start(folder: string): void {
    const version = process.env[REATTACH] === undefined ? versionIn(folder) : null;
    const script = version === null ? null : mirroredScript(folder, version);
    const of = script !== null && existsSync(script) ? `${script} ${statSync(folder).ino}` : undefined;
    if (of === this.#running?.of) return;
    void this.end();
    if (of !== undefined && script !== null) this.#running = { of, ...launch(script, folder) };
  }

  /** Variables with which Terraform uses it. Without any, Terraform starts the provider itself. */
  async variables(folder: string): Promise<Readonly<Record<string, string>>> {
    this.start(folder);
    const { child, socket } = this.#running ?? {};
    const path = await socket;
    if (!path) return {};
    // `Test` keeps Terraform from ending the process.
    const running = { Protocol: 'grpc', ProtocolVersion: 6, Pid: child?.pid, Test: true };
    return {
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
export function wasInitialized(folder: string): boolean {
  const data = resolve(folder, process.env['TF_DATA_DIR'] || '.terraform');
  const version = versionIn(folder);
  return existsSync(version === null ? data : join(data, 'providers', PROVIDER.source, version));
}

function versionIn(folder: string): string | null {
  try {
    const configuration = withOneProvider.parse(JSON.parse(readFileSync(join(folder, 'cdk.tf.json'), 'utf8')));
    return configuration.terraform.required_providers[PROVIDER.name].version;
  } catch {
    return null;
  }
}

function launch(script: string, folder: string): Omit<Running, 'of'> {
  const child = spawn(process.execPath, [script], {
    cwd: folder,
    env: { ...process.env, [SERVES_PROCESS]: String(process.pid) },
    stdio: ['ignore', 'pipe', 'ignore'],
    // Ctrl-C reaches it through Terraform.
    detached: true,
  });
  const ended = new Promise<null>((done) => child.once('exit', () => done(null)).once('error', () => done(null)));
  const said = new Promise<string>((done) => createInterface({ input: child.stdout }).once('line', done));
  return { child, ended, socket: Promise.race([said, ended]) };
}
