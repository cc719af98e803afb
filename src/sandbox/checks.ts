import { randomUUID, X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { coreMounts } from '../cluster/index.js';
import { type EngineClient, EngineError, isExecutableMode, type Mount, TRIAL_LOGINS } from '../engine/index.js';
import { endOfOutput, hexSha256 } from '../lib/index.js';
import { reasonOf } from '../schema/index.js';

export type CheckKind =
  | 'mount'
  | 'policy'
  | 'login'
  | 'secret'
  | 'ciphertext'
  | 'certificate'
  | 'database'
  | 'identity'
  | 'audit';

/** Something that works with the current release, and has to work with every later one. */
export interface Check {
  readonly kind: CheckKind;
  /** Path or name, after that of its namespace. */
  readonly subject: string;
  /** The plugin that it needs. @default none in particular */
  readonly plugin?: string;
  /**
   * Makes what it needs in the copy under the current release, and returns the trial for all releases. Both throw when
   * it does not work. No trial asks for a dynamic credential.
   */
  prepare(engine: EngineClient): Trial | Promise<Trial>;
}
export type Trial = (engine: EngineClient) => Promise<unknown>;

/** What a cluster has. */
export interface Inventory {
  readonly checks: Check[];
  /** The paths that use a feature, by the name that changelogs give it: `auth/ldap`, `secrets/pki`, `database/mysql`. */
  readonly features: Map<string, string[]>;
  /** Lists that could not be read, so that nothing in them is tried. */
  readonly unseen: { readonly subject: string; readonly reason: string }[];
}

/** Name of roles and users that exist only in the copy. */
const NAME = 'quorate-rehearsal';
/** Of one transit engine. */
const MOST_KEYS = 100;

/** The reason of a failure, fit for a report. */
export function reasonForReport(error: unknown): string {
  return endOfOutput(reasonOf(error), 3);
}

/** Takes stock of a copy that runs the current release, with all its namespaces. */
export async function inventoryOf(engine: EngineClient): Promise<Inventory> {
  const inventory: Inventory = { checks: [], features: new Map(), unseen: [] };
  const namespaces = [''];
  for (const namespace of namespaces) {
    const inside = engine.inNamespace(namespace);
    await new Stocktaking(inventory, inside, namespace).take();
    // Editions without namespaces refuse the question.
    const below = await inside.list('sys/namespaces').catch(() => []);
    namespaces.push(...below.map((name) => `${namespace}${name}`));
  }
  if (namespaces.length > 1) inventory.features.set('namespaces', namespaces.slice(1));
  return inventory;
}

/** Adds what one namespace has to an inventory. */
class Stocktaking {
  constructor(
    private readonly inventory: Inventory,
    private readonly engine: EngineClient,
    private readonly namespace: string,
  ) {}

  async take(): Promise<void> {
    const { engine } = this;
    const core = await coreMounts(engine).catch((): string[] => []);
    for (const [path, mount] of Object.entries(await this.#seen('sys/mounts', engine.mounts.list(), {}))) {
      if (!core.includes(path)) await this.#secrets(path, mount);
    }
    for (const [path, { type }] of Object.entries(await this.#seen('sys/auth', engine.auth.list(), {}))) {
      if (!type.endsWith('token')) this.#auth(path, type);
    }
    for (const name of await this.#seen('sys/policies/acl', engine.policies.list(), [])) {
      if (name !== 'root') await this.#policy(name);
    }
    for (const kind of ['entity', 'group']) {
      this.#add('identity', `identity/${kind}`, (first) => keeps(first, (next) => next.list(`identity/${kind}/id`)));
    }
    if (this.namespace !== '') return;
    for (const [path, { type, options }] of Object.entries(await engine.audit.list().catch(() => ({})))) {
      this.#uses(`audit/${type}`, path);
      if (isExecutableMode(options['mode'] ?? '')) this.#uses('audit/executable', path);
    }
  }

  async #secrets(path: string, { type, options }: Mount): Promise<void> {
    this.#uses(`secrets/${type}`, path);
    this.#add('mount', path, () => (engine) => answers(engine.mounts, path, type), type);
    if (!(await this.engine.mounts.answers(path).catch(() => false))) return;
    if (type === 'kv' || type === 'generic') {
      const isVersioned = options?.['version'] === '2';
      const secret = await this.#optional(
        'secret',
        path,
        firstSecret(this.engine, isVersioned ? `${path}metadata/` : path),
      );
      if (secret) this.#add('secret', path, (engine) => sameSecret(engine, path, secret, isVersioned));
    } else if (type === 'transit') {
      const keys = (await this.#optional('ciphertext', path, this.engine.list(`${path}keys`))) ?? [];
      for (const key of keys.slice(0, MOST_KEYS))
        this.#add('ciphertext', `${path}keys/${key}`, (engine) => opens(engine, path, key));
    } else if (type === 'pki') {
      this.#add('certificate', path, (engine) => issues(engine, path));
    } else if (type === 'database') {
      for (const name of await this.#seen(`${path}config`, this.engine.list(`${path}config`), [])) {
        const config = await this.#seen(`${path}config/${name}`, this.engine.read(`${path}config/${name}`), null);
        if (config === null) continue;
        const plugin = String(config['plugin_name']);
        this.#uses(`database/${plugin.replace(/-.*/, '')}`, `${path}config/${name}`);
        this.#add('database', `${path}config/${name}`, () => (engine) => catalogued(engine, plugin), plugin);
      }
    }
  }

  #auth(path: string, type: string): void {
    this.#uses(`auth/${type}`, `auth/${path}`);
    this.#add('mount', `auth/${path}`, () => (engine) => answers(engine.auth, path, type), type);
    const enrol = TRIAL_LOGINS[type];
    if (enrol === undefined) return;
    this.#add('login', `auth/${path}`, async (first) => {
      const [login, body] = await enrol(first, `auth/${path}`, NAME);
      return async (engine) => must((await engine.write(login, body)).auth, 'the login gives no token');
    });
  }

  async #policy(name: string): Promise<void> {
    const text = await this.engine.policies.get(name).catch((error: unknown) => {
      // A policy that the current release refuses is left to its check.
      return error instanceof EngineError && error.status === 403
        ? this.#seen(`policy ${name}`, Promise.reject(error), null)
        : '';
    });
    if (text === null) return;
    if (/(allowed|denied)_parameters/.test(text) && !name.startsWith('default')) this.#uses('policy/parameters', name);
    // The engine parses a policy when it is first read.
    this.#add('policy', name, () => async (engine) => must((await engine.policies.get(name)) !== null, 'it is gone'));
  }

  #add(kind: CheckKind, subject: string, prepare: Check['prepare'], plugin?: string): void {
    const { namespace } = this;
    this.inventory.checks.push({
      kind,
      subject: `${namespace}${subject}`,
      ...(plugin !== undefined && { plugin }),
      prepare: async (first) => {
        const trial = await prepare(first.inNamespace(namespace));
        return (engine) => trial(engine.inNamespace(namespace));
      },
    });
  }

  #uses(feature: string, path: string): void {
    const { features } = this.inventory;
    features.set(feature, [...(features.get(feature) ?? []), `${this.namespace}${path}`]);
  }

  /** Reads what the verdict depends on. */
  #seen<T>(subject: string, look: Promise<T>, otherwise: T): Promise<T> {
    return look.catch((error: unknown) => {
      this.inventory.unseen.push({ subject: `${this.namespace}${subject}`, reason: reasonForReport(error) });
      return otherwise;
    });
  }

  /** Reads what only adds checks. A refusal becomes a check that cannot be tried. */
  #optional<T>(kind: CheckKind, subject: string, look: Promise<T>): Promise<T | undefined> {
    return look.catch((error: unknown) => void this.#add(kind, subject, () => Promise.reject(error)));
  }
}

function must(holds: unknown, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}

async function answers(mounts: EngineClient['mounts'], path: string, type: string): Promise<void> {
  must(await mounts.answers(path), `it does not answer: the engine has no plugin ${type}, or cannot start it`);
}

/** The path of the first secret below a directory; undefined if there is none. */
async function firstSecret(engine: EngineClient, folder: string): Promise<string | undefined> {
  const names = await engine.list(folder);
  const name = names.find((one) => !one.endsWith('/')) ?? names[0];
  if (!name?.endsWith('/')) return name;
  const below = await firstSecret(engine, `${folder}${name}`);
  return below && `${name}${below}`;
}

/** Only a digest is kept, and errors do not name the secret. */
async function sameSecret(first: EngineClient, mount: string, name: string, isVersioned: boolean): Promise<Trial> {
  const digest = async (engine: EngineClient) => {
    const found = await engine.read(`${mount}${isVersioned ? 'data/' : ''}${name}`).catch((error: unknown) => {
      throw error instanceof EngineError
        ? new Error(`a secret cannot be read: the engine answers ${error.status}`)
        : error;
    });
    const data = (isVersioned ? found?.['data'] : found) ?? null;
    return hexSha256(JSON.stringify(data));
  };
  const before = await digest(first);
  return async (engine) => must((await digest(engine)) === before, 'a secret is gone, or has another value');
}

async function keeps(first: EngineClient, list: (engine: EngineClient) => Promise<readonly string[]>): Promise<Trial> {
  const before = await list(first);
  return async (engine) => {
    const now = new Set(await list(engine));
    const gone = before.filter((id) => !now.has(id));
    must(gone.length === 0, `${gone.length} of ${before.length} are gone, such as ${gone[0]}`);
  };
}

/** What the current release has encrypted, signed or authenticated with a key, later ones have to open or verify. */
async function opens(first: EngineClient, mount: string, key: string): Promise<Trial> {
  const { supports_encryption, supports_signing, derived } = (await first.read(`${mount}keys/${key}`)) ?? {};
  const plaintext = Buffer.from(randomUUID()).toString('base64');
  const context = derived ? { context: plaintext } : {};
  const ask = async (engine: EngineClient, verb: string, body: object) =>
    (await engine.write(`${mount}${verb}/${key}`, { ...body, ...context })).data ?? {};
  if (supports_encryption) {
    const { ciphertext } = await ask(first, 'encrypt', { plaintext });
    return async (engine) =>
      must((await ask(engine, 'decrypt', { ciphertext }))['plaintext'] === plaintext, 'it decrypts to another text');
  }
  const { signature, hmac } = await ask(first, supports_signing ? 'sign' : 'hmac', { input: plaintext });
  return async (engine) =>
    must(
      (await ask(engine, 'verify', { input: plaintext, signature, hmac }))['valid'],
      'its signature is not valid any more',
    );
}

const issued = z.object({ certificate: z.string(), issuing_ca: z.string() });

/** The certificate is real, so it has a name that cannot exist and lives for a minute. Its key is dropped. */
async function issues(first: EngineClient, mount: string): Promise<Trial> {
  const name = 'rehearsal.invalid';
  const role = { allowed_domains: name, allow_bare_domains: true, key_type: 'ec', key_bits: 256, no_store: true };
  await first.write(`${mount}roles/${NAME}`, role);
  return async (engine) => {
    const { certificate, issuing_ca } = issued.parse(
      (await engine.write(`${mount}issue/${NAME}`, { common_name: name, ttl: '1m' })).data,
    );
    must(
      new X509Certificate(certificate).verify(new X509Certificate(issuing_ca).publicKey),
      'the CA did not sign what was issued',
    );
  };
}

async function catalogued(engine: EngineClient, plugin: string): Promise<void> {
  const names = await engine.inNamespace('').list('sys/plugins/catalog/database');
  must(names.includes(plugin), `the engine has no plugin ${plugin}`);
}
