import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withPlugins } from '../../../src/drivers/process/remove.js';
import { EngineClient, EngineUnreachable } from '../../../src/engine/index.js';
import { identityOf } from '../../../src/lib/index.js';
import type { EngineRelease } from '../../../src/schema/index.js';
import { until } from '../until.js';
import type { Authority } from './authority.js';
import { testEngine } from './test-engine.js';

interface Options {
  readonly args?: readonly string[];
  /** Its `storage` stanza. @default raft, in the directory `data` */
  readonly storage?: string;
  /** More of its configuration. */
  readonly hcl?: string;
  /** @default the version of Vault that most tests run */
  readonly engine?: EngineRelease;
}

/** Characters of its last output that are kept for an error. */
const LAST_WORDS = 2_000;

/** A real single node with TLS, on its own loopback address. */
export class RunningEngine {
  private constructor(
    readonly address: string,
    readonly nodeId: string,
    /** Its working directory, with `engine.hcl` and the authority `ca.pem`. */
    readonly home: string,
    readonly binary: string,
    private readonly args: readonly string[],
    readonly client: EngineClient,
  ) {}

  static async start(
    authority: Authority,
    host: string,
    nodeId: string,
    { args = [], storage = raft(nodeId), hcl = '', engine: release }: Options = {},
  ): Promise<RunningEngine> {
    const binary = await testEngine(release?.version, release?.name);
    const home = await mkdtemp(join(tmpdir(), 'quorate-engine-'));
    const { cert, key } = await authority.issue(nodeId, [host, 'localhost']);
    await mkdir(join(home, 'data'));
    await writeFile(join(home, 'ca.pem'), authority.pem);
    await writeFile(join(home, 'tls.crt'), cert);
    await writeFile(join(home, 'tls.key'), key, { mode: 0o600 });
    await writeFile(join(home, 'engine.hcl'), configuration(home, host, storage) + hcl);
    const address = `https://${host}:8200`;
    const client = new EngineClient({ address, tls: { ca: authority.pem } });
    const engine = new RunningEngine(address, nodeId, home, binary, args, client);
    await engine.start();
    return engine;
  }

  private child: ChildProcess | undefined;
  private said = '';

  /** Starts the process again after {@link kill}, with the configuration that it has by then. */
  async start(binary = this.binary): Promise<void> {
    const { home, args, nodeId } = this;
    this.child = spawn(binary, ['server', `-config=${join(home, 'engine.hcl')}`, ...args], {
      cwd: home,
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { HOME: home },
    });
    this.said = '';
    this.child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.said = (this.said + text).slice(-LAST_WORDS);
    });
    await until(`${nodeId} answers`, () => this.answers());
  }

  get auditFile(): string {
    return join(this.home, 'audit.log');
  }

  audit(): Promise<string> {
    return readFile(this.auditFile, 'utf8');
  }

  /** Adds to its configuration, and makes it read that again. */
  async configure(hcl: string): Promise<void> {
    await appendFile(join(this.home, 'engine.hcl'), hcl);
    this.reopen();
  }

  /** Makes the engine reopen its log files. */
  reopen(): void {
    this.child?.kill('SIGHUP');
  }

  /** Kills the process and its plugins; its files stay. */
  async kill(): Promise<void> {
    const { child } = this;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const exited = once(child, 'exit');
    await withPlugins([child.pid === undefined ? null : await identityOf(child.pid)], undefined, async () => {
      child.kill('SIGKILL');
      await exited;
    });
  }

  /** Kills the process and removes its files. */
  async stop(): Promise<void> {
    await this.client.close();
    await this.kill();
    await rm(this.home, { recursive: true, force: true });
  }

  private async answers(): Promise<true | { readonly not: unknown }> {
    const code = this.child?.exitCode ?? null;
    if (code !== null) throw new Error(`${this.nodeId} exited with ${code}: ${this.said}`);
    try {
      await this.client.health();
      return true;
    } catch (error) {
      if (error instanceof EngineUnreachable) return { not: error };
      throw error;
    }
  }
}

const raft = (nodeId: string): string => `
storage "raft" {
  path = "data"
  node_id = "${nodeId}"
  performance_multiplier = 1
}
`;

const configuration = (home: string, host: string, storage: string): string => `
cluster_name = "test"
api_addr = "https://${host}:8200"
cluster_addr = "https://${host}:8201"
disable_mlock = true
${storage}
listener "tcp" {
  address = "${host}:8200"
  cluster_address = "${host}:8201"
  tls_cert_file = "${home}/tls.crt"
  tls_key_file = "${home}/tls.key"
}
`;
