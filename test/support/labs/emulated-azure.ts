import { execFileSync } from 'node:child_process';
import { constants, createHash, generateKeyPairSync, privateDecrypt, publicEncrypt } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import * as z from 'zod';

const TENANT = '46646709-b63e-4747-be42-516edeaf1e14';
const CLIENT = '03dc33fc-16d9-4b77-8152-3ec568f8af6e';
const SIGN_IN = 'login.microsoftonline.com';
const AUTHORITY = `https://${SIGN_IN}/${TENANT}`;
const VAULT = 'acme';
const VAULT_HOST = `${VAULT}.vault.azure.net`;
const KEY = 'unseal';
const TOKEN = 'a-token-of-the-application';

const operation = z.object({ alg: z.literal('RSA-OAEP-256'), value: z.base64url() });

/**
 * What engines ask of Azure, under Azure's names: a sign-in service that knows one application, and a key in Key Vault.
 * Engines reach both, and nothing else, through a proxy on the loopback network.
 */
export class EmulatedAzure {
  static async start(): Promise<EmulatedAzure> {
    const azure = new EmulatedAzure(mkdtempSync(path.join(tmpdir(), 'emulated-azure-')));
    await new Promise<void>((listening) => azure.#proxy.listen(0, '127.0.0.1', listening));
    return azure;
  }

  readonly #key = generateKeyPairSync('rsa', { modulusLength: 2048 });
  readonly #front: TlsServer;
  readonly #proxy: Server;
  /** The client secrets that are good now. */
  readonly secrets = new Set<string>();
  /** What else than Azure an engine wanted to reach. */
  readonly strangers = new Set<string>();
  /** How often something was decrypted with the key. */
  unwrapped = 0;

  private constructor(private readonly dir: string) {
    const [cert, key] = [path.join(dir, 'azure.crt'), path.join(dir, 'azure.key')];
    const names = `subjectAltName=DNS:${SIGN_IN},DNS:${VAULT_HOST}`;
    const made = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=azure', '-addext', names];
    execFileSync('openssl', [...made, '-keyout', key, '-out', cert], { stdio: 'ignore' });
    const pair = { cert: readFileSync(cert), key: readFileSync(key) };
    this.#front = createTlsServer(pair, async (request, response) => {
      const answering = request.headers.host === SIGN_IN ? this.#signIn(request) : this.#vault(request);
      // An engine that is stopped breaks its request off.
      const answer = await answering.catch((error: unknown) =>
        error === request.errored ? null : Promise.reject(error),
      );
      if (answer === null) return;
      response.writeHead(answer.status, { 'content-type': 'application/json', ...answer.headers });
      response.end(JSON.stringify(answer.body ?? {}));
    });
    this.#proxy = createServer((request, response) => {
      this.strangers.add(request.url ?? '');
      response.writeHead(403).end();
    });
    this.#proxy.on('connect', ({ url = '' }, socket) => {
      if (url === `${SIGN_IN}:443` || url === `${VAULT_HOST}:443`) {
        socket.write('HTTP/1.1 200 OK\r\n\r\n');
        this.#front.emit('connection', socket);
      } else {
        this.strangers.add(url);
        socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
      }
    });
  }

  /** Properties that name the key in a stack. */
  get sealKey() {
    return { tenantId: TENANT, vaultName: VAULT, keyName: KEY, clientId: CLIENT };
  }

  /** URL of the proxy, for the stack. */
  get proxy(): string {
    return `http://127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`;
  }

  /** Properties of `Engine.file`: a script that starts the engine and has it trust what plays Azure. */
  engine(name: 'vault' | 'openbao', version: string, binary: string) {
    const script = `#!/bin/sh\nexport SSL_CERT_FILE=${path.join(this.dir, 'azure.crt')}\nexec ${binary} "$@"\n`;
    const file = path.join(this.dir, name);
    writeFileSync(file, script, { mode: 0o755 });
    return { name, version, path: file, sha256: createHash('sha256').update(script).digest('hex') };
  }

  stop(): void {
    this.#proxy.close();
    this.#front.closeAllConnections();
    rmSync(this.dir, { recursive: true, force: true });
  }

  /** Tells where tokens are to be had, and gives one to the application. */
  async #signIn(request: IncomingMessage): Promise<Answer> {
    if (request.method === 'GET') {
      return {
        status: 200,
        body: {
          tenant_discovery_endpoint: `${AUTHORITY}/v2.0/.well-known/openid-configuration`,
          metadata: [],
          authorization_endpoint: `${AUTHORITY}/oauth2/v2.0/authorize`,
          token_endpoint: `${AUTHORITY}/oauth2/v2.0/token`,
          issuer: `${AUTHORITY}/v2.0`,
        },
      };
    }
    const form = new URLSearchParams(await text(request));
    const isKnown = form.get('client_id') === CLIENT && this.secrets.has(form.get('client_secret') ?? '');
    if (!isKnown) return { status: 401, body: { error: 'invalid_client', error_description: 'Invalid client secret' } };
    return { status: 200, body: { token_type: 'Bearer', expires_in: 3_600, access_token: TOKEN } };
  }

  async #vault(request: IncomingMessage): Promise<Answer> {
    if (request.headers.authorization !== `Bearer ${TOKEN}`) {
      const challenge = `Bearer authorization="${AUTHORITY}", resource="https://vault.azure.net"`;
      return { status: 401, headers: { 'www-authenticate': challenge } };
    }
    const kid = `https://${VAULT_HOST}/keys/${KEY}/1`;
    const { pathname } = new URL(request.url ?? '', `https://${VAULT_HOST}`);
    if (!pathname.startsWith(`/keys/${KEY}/`)) return { status: 404, body: { error: { code: 'KeyNotFound' } } };
    if (request.method === 'GET') {
      return { status: 200, body: { key: { ...this.#key.publicKey.export({ format: 'jwk' }), kid } } };
    }
    const value = Buffer.from(operation.parse(JSON.parse(await text(request))).value, 'base64url');
    const padding = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' };
    const isWrap = pathname.endsWith('/wrapkey');
    if (!isWrap) this.unwrapped += 1;
    const result = isWrap
      ? publicEncrypt({ key: this.#key.publicKey, ...padding }, value)
      : privateDecrypt({ key: this.#key.privateKey, ...padding }, value);
    return { status: 200, body: { kid, value: result.toString('base64url') } };
  }
}

interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object;
}
