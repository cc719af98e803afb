import { randomInt } from 'node:crypto';
import { createWriteStream, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { Connections } from '../../../src/engine/client/connections.js';
import { EngineClient, type EngineWire, parseRelease } from '../../../src/engine/index.js';
import type { RehearsalReport } from '../../../src/operations/rehearse/report.js';
import { recordCommand } from '../../runner/commands.js';
import { Authority } from '../engine/authority.js';
import { RunningEngine } from '../engine/running-engine.js';
import { testEngine } from '../engine/test-engine.js';
import { until } from '../until.js';

const QUORATE = fileURLToPath(new URL('../../../bin/quorate.mjs', import.meta.url));

/** The directory with Consul, which `npm run test:long` installs. */
export const CONSUL = process.env['QUORATE_TEST_CONSUL'];

/** A server that somebody set up by hand: 2 of 3 shares unseal it, or recover it if `hcl` has a seal. */
export class Original {
  private constructor(
    readonly server: RunningEngine,
    readonly token: string,
    readonly shares: readonly string[],
  ) {}

  static async start(release: string, hcl = ''): Promise<Original> {
    const host = `127.97.${randomInt(256)}.${randomInt(1, 255)}`;
    const server = await RunningEngine.start(await Authority.create('by hand'), host, 'one', {
      engine: parseRelease(release),
      hcl,
    });
    const kind = hcl.includes('seal "') ? 'recovery' : 'unseal';
    const keys = await server.client.init(
      { kind, shares: 3, threshold: 2, protection: 'plaintext' },
      { deadlineMs: 100_000 },
    );
    const original = new Original(server, keys.rootToken, keys.sharesBase64);
    await original.open();
    return original;
  }

  async open(): Promise<void> {
    const { client } = this.server;
    if ((await client.sealStatus()).type === 'shamir') {
      for (const key of this.shares.slice(0, 2)) await client.unseal({ key });
    }
    await until('it leads', async () => (await client.health()).code === 200 || { not: 'yet' });
  }

  /** Starts a release on the same data, as an upgrade by hand does. */
  async restartWith(release: string): Promise<void> {
    const { name, version } = parseRelease(release);
    await this.server.kill();
    await this.server.start(await testEngine(version, name));
    await this.open();
  }

  get root(): EngineClient {
    return this.server.client.withToken(this.token);
  }

  /** A client like the sandbox's, without a token, that shows each response to `see`. */
  observed(see: (text: string) => void): EngineClient {
    const wire = new Connections(this.server.address, { ca: readFileSync(this.caFile, 'utf8') });
    const send: EngineWire['send'] = async (request) => {
      const answer = await wire.send(request);
      see(answer.text);
      return answer;
    };
    return EngineClient.over({ send, close: () => wire.close() }, this.server.address, 120_000);
  }

  get caFile(): string {
    return join(this.server.home, 'ca.pem');
  }

  /** Mounts what most clusters have. @param password of the user `alice`, and the value of a secret */
  async fill(password: string): Promise<void> {
    const { root } = this;
    await root.mounts.enable('secret', { type: 'kv', options: { version: '2' } });
    for (const type of ['transit', 'pki']) await root.mounts.enable(type, { type });
    for (const type of ['userpass', 'approle']) await root.auth.enable(type, { type });
    await root.write('transit/keys/orders', { derived: true });
    await root.write('transit/keys/releases', { type: 'ed25519' });
    await root.write('pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '48h' });
    await root.write('auth/userpass/users/alice', { password, token_policies: 'app' });
    await root.write('identity/entity', { name: 'alice' });
    await root.policies.put('app', 'path "secret/*" { capabilities = ["read"] }');
    await until('it takes secrets', () =>
      root
        .kv2('secret')
        .put('team/db', { password })
        .catch((not: unknown) => ({ not })),
    );
  }

  async snapshot(file: string): Promise<void> {
    await pipeline(await this.root.raft.snapshot({ deadlineMs: 500_000 }), createWriteStream(file));
  }
}

/** `--program` with these releases: the tests' builds of Vault are not the vendor's. */
export async function programs(...releases: readonly string[]): Promise<string[]> {
  const paths = await Promise.all(releases.map(parseRelease).map(({ name, version }) => testEngine(version, name)));
  return ['--program', ...paths];
}

/** An empty directory without a project, with a temporary directory of its own, and a mirror in the place of the vendors. */
export class Laptop {
  readonly home = mkdtempSync(join(tmpdir(), 'laptop-'));
  readonly temporary = join(this.home, 'tmp');
  /** Files of the mirror, by path. */
  readonly published = new Map<string, string>();
  readonly #mirror = createServer(({ url = '' }, response) => {
    response.writeHead(this.published.has(url) ? 200 : 404).end(this.published.get(url));
  });

  static async open(): Promise<Laptop> {
    const laptop = new Laptop();
    mkdirSync(laptop.temporary);
    await new Promise<void>((listening) => laptop.#mirror.listen(0, '127.0.0.1', listening));
    return laptop;
  }

  path(name: string): string {
    return join(this.home, name);
  }

  write(name: string, content: string | Buffer): string {
    writeFileSync(this.path(name), content);
    return name;
  }

  read(name: string): string {
    return readFileSync(this.path(name), 'utf8');
  }

  rehearse(args: readonly string[], options?: Parameters<Laptop['quorate']>[1]) {
    return this.quorate(['rehearse', ...args], options);
  }

  quorate(args: readonly string[], { input = '', env = {} }: { input?: string; env?: Record<string, string> } = {}) {
    const QUORATE_ENGINE_MIRROR = `http://127.0.0.1:${(this.#mirror.address() as AddressInfo).port}`;
    const running = execa(process.execPath, [QUORATE, ...args], {
      cwd: this.home,
      env: { TMPDIR: this.temporary, XDG_RUNTIME_DIR: '', VAULT_TOKEN: '', QUORATE_ENGINE_MIRROR, ...env },
      input,
      reject: false,
      all: true,
    });
    void running.then(({ exitCode }) => recordCommand([QUORATE, ...args], exitCode));
    return running;
  }

  /** The report of a rehearsal that comes to one. */
  async report(args: readonly string[], options?: Parameters<Laptop['rehearse']>[1]) {
    const { stdout, all, exitCode } = await this.rehearse([...args, '--json'], options);
    if (!stdout.startsWith('{')) throw new Error(all);
    return { ...(JSON.parse(stdout) as RehearsalReport), exitCode, printed: all };
  }

  /** Files in the temporary directory, and processes that work in it or name it. */
  leftovers(): string[] {
    const files = namesBelow(this.temporary).filter((name) => !/^quorate-\d+$/.test(name));
    const processes = readdirSync('/proc').filter((pid) => {
      try {
        return ['cmdline', 'mountinfo'].some((file) =>
          readFileSync(`/proc/${pid}/${file}`, 'utf8').includes(this.temporary),
        );
      } catch {
        return false;
      }
    });
    return [...files, ...processes.map((pid) => `process ${pid}`)];
  }

  close(): void {
    this.#mirror.close();
    rmSync(this.home, { recursive: true, force: true });
  }
}

/** All below a directory, relative to it. Directories may be deleted while they are listed. */
function namesBelow(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => [
      entry.name,
      ...(entry.isDirectory() ? namesBelow(join(directory, entry.name)).map((name) => join(entry.name, name)) : []),
    ]);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
