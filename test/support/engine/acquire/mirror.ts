import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { createMessage, type PrivateKey, sign } from 'openpgp';
import { pack } from 'tar-stream';
import { newKey, sha256 } from './release-site.js';
import { zipOf } from './zip.js';

/** What a release has for each architecture of Linux, and for macOS. */
type Programs = Readonly<Partial<Record<'amd64' | 'arm64' | 'darwin_arm64', Buffer>>>;

const platformOf = (key: string): string => (key.includes('_') ? key : `linux_${key}`);

/**
 * Both vendors' sites on loopback. The names of the files are written out here from the vendors' release settings, not
 * taken from the sources under test. As on GitHub, a release's file is a redirect to another host, with a query.
 */
export class Mirror {
  readonly files = new Map<string, Buffer>();
  /** Paths whose download breaks off half way. */
  readonly cut = new Set<string>();
  /** Paths that were asked for. */
  readonly asked: string[] = [];
  url = '';
  readonly #servers: Server[] = [];
  readonly #listed: object[] = [];

  private constructor(readonly key: PrivateKey) {}

  static async start(): Promise<Mirror> {
    const mirror = new Mirror((await newKey('vendor')).privateKey);
    const assets = await mirror.#listen((request, response) => {
      const path = new URL(request.url ?? '', 'http://assets').searchParams.get('of');
      return path === null ? response.writeHead(403).end() : mirror.#send(path, response);
    });
    mirror.url = await mirror.#listen(({ url = '' }, response) => {
      mirror.asked.push(url);
      if (!mirror.files.has(url) || !/^\/openbao[^/]*\/.+\//.test(url)) return mirror.#send(url, response);
      return response.writeHead(302, { location: `${assets}/release-asset?of=${encodeURIComponent(url)}` }).end();
    });
    return mirror;
  }

  /** Publishes and lists a release of OpenBao, whose notes have a security fix. */
  async openbao(version: string, programs: Programs, signer = this.key): Promise<void> {
    const isOld = /^2\.[0-5]\./.test(version);
    const sums: string[] = [];
    for (const [architecture, program] of Object.entries(programs)) {
      const file = isOld
        ? `bao_${version}_Linux_${architecture === 'amd64' ? 'x86_64' : 'arm64'}.tar.gz`
        : `openbao_${version}_${platformOf(architecture)}.tar.gz`;
      const archive = await tarOf('bao', program);
      this.files.set(`/openbao/v${version}/${file}`, archive);
      sums.push(`${sha256(archive)}  ${file}\n`);
    }
    const path = `/openbao/v${version}/${isOld ? 'checksums-linux.txt' : 'checksums.txt'}`;
    await this.#signed(path, Buffer.from(sums.join('')), '.gpgsig', signer);
    const published_at = new Date().toISOString();
    this.#listed.unshift({
      tag_name: `v${version}`,
      prerelease: false,
      published_at,
      body: '## SECURITY\r\n\r\n* A fix.',
    });
    this.files.set('/openbao/index.json', Buffer.from(JSON.stringify(this.#listed)));
  }

  /** Publishes a release of Vault. */
  async vault(version: string, programs: Programs): Promise<void> {
    const sums = Object.entries(programs).map(([architecture, program]) => {
      const file = `vault_${version}_${platformOf(architecture)}.zip`;
      const archive = zipOf('vault', program);
      this.files.set(`/vault/${version}/${file}`, archive);
      return `${sha256(archive)}  ${file}\n`;
    });
    await this.#signed(`/vault/${version}/vault_${version}_SHA256SUMS`, Buffer.from(sums.join('')), '.sig', this.key);
  }

  /** Publishes a plugin of OpenBao, for example `kms-aws`. Its archives are signed, its checksums are not. */
  async plugin(name: string, version: string, programs: Programs, signer = this.key): Promise<void> {
    for (const [architecture, program] of Object.entries(programs)) {
      const file = `openbao-plugin-${name}_linux_${architecture === 'amd64' ? 'amd64_v1' : 'arm64_v8'}`;
      await this.#signed(
        `/openbao-plugins/${name}-${version}/${file}.tar.gz`,
        await tarOf(file, program),
        '.sig',
        signer,
      );
    }
  }

  /**
   * Changes a package's `engines` directory to trust this mirror's key, which no variable can do.
   *
   * @param hidden versions that the package forgets
   */
  async trustIn(enginesDir: string, hidden: readonly string[] = []): Promise<void> {
    const file = join(enginesDir, 'lock.json');
    const lock = JSON.parse(await readFile(file, 'utf8'));
    await mkdir(join(enginesDir, 'keys'), { recursive: true });
    await writeFile(join(enginesDir, 'keys/test.asc'), this.key.toPublic().armor());
    const vendor = {
      releases: 'http://127.0.0.1:9/',
      fingerprint: this.key.getFingerprint().toUpperCase(),
      keys: [{ file: 'keys/test.asc', expires: '2099-01-01', origin: 'this test' }],
    };
    const engines = lock.engines.filter(({ version }: { version: string }) => !hidden.includes(version));
    await writeFile(file, JSON.stringify({ ...lock, vendors: { vault: vendor, openbao: vendor }, engines }));
  }

  stop(): void {
    for (const server of this.#servers) server.close().closeAllConnections();
  }

  async #signed(path: string, binary: Buffer, suffix: string, signingKeys: PrivateKey): Promise<void> {
    const message = await createMessage({ binary });
    this.files.set(path, binary);
    this.files.set(path + suffix, Buffer.from(await sign({ message, signingKeys, detached: true, format: 'binary' })));
  }

  #send(path: string, response: Parameters<RequestListener>[1]) {
    const content = this.files.get(path);
    if (content === undefined) return response.writeHead(404).end('Not Found');
    response.setHeader('content-length', content.length);
    if (!this.cut.has(path)) return response.end(content);
    return response.write(content.subarray(0, content.length / 2), () => response.destroy());
  }

  async #listen(listener: RequestListener): Promise<string> {
    const server = createServer(listener).listen(0, '127.0.0.1');
    this.#servers.push(server);
    await once(server, 'listening');
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }
}

async function tarOf(name: string, program: Buffer): Promise<Buffer> {
  const archive = pack();
  const content = buffer(archive);
  archive.entry({ name: 'LICENSE' }, 'the licence');
  archive.entry({ name, mode: 0o755 }, program);
  archive.finalize();
  // Not compressed, which would take many seconds for an engine.
  return gzipSync(await content, { level: 0 });
}
