import { randomUUID } from 'node:crypto';
import { type EngineClient, EngineError, type Mount } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';

/** A secrets engine or an auth method, as a snapshot has it. */
export interface Mounted {
  /** As clients write it, with a slash at its end: `kv/`, `auth/userpass/`. */
  readonly path: string;
  readonly mount: Mount;
}

/** The engine or method that this path is in; undefined for `sys/…` and what nothing is mounted at. */
export async function mountedAt(engine: EngineClient, path: string): Promise<Mounted | undefined> {
  const clean = `${path.replace(/^\/+|\/+$/g, '')}/`;
  const isAuth = clean.startsWith('auth/');
  const found = await (isAuth ? engine.auth : engine.mounts).list();
  const [longest] = Object.entries(found)
    .map(([at, mount]) => ({ path: isAuth ? `auth/${at}` : at, mount }))
    .filter((one) => clean.startsWith(one.path) && one.mount.type !== 'system')
    .toSorted((a, b) => b.path.length - a.path.length);
  return longest;
}

/** Enables an engine or a method as the snapshot had it, with its type, options, description and lease times. */
export async function enableAgain(engine: EngineClient, { path, mount }: Mounted): Promise<void> {
  const { type, description, options, config } = mount;
  const leases = config && { default_lease_ttl: config.default_lease_ttl, max_lease_ttl: config.max_lease_ttl };
  const body = { type, description, ...(options && { options }), ...(leases && { config: leases }) };
  if (path.startsWith('auth/')) return await engine.auth.enable(path.slice('auth/'.length), body);
  await engine.mounts.enable(path, body);
  if (options?.['version'] === '2') await onceReady(() => engine.read(`${path}config`));
}

const READY_MS = 60_000;

/** Waits for a new key-value engine: for a moment it refuses everything, because it converts what it does not have. */
export async function onceReady(call: () => Promise<unknown>): Promise<void> {
  const ready = async () => {
    try {
      await call();
      return true;
    } catch (error) {
      if (error instanceof EngineError && error.says('upgrading from non-versioned')) return undefined;
      throw error;
    }
  };
  await waitUntil(ready, { deadlineMs: READY_MS, intervalMs: 100 });
}

interface Content {
  /** What can be read and written, below the path of the mount. With a slash at its end it is a directory. */
  readonly trees: readonly string[];
  /** What an engine never gives out, so that nobody can bring it back: in the words of its documentation. */
  readonly lost: string;
}

const ROLES: Content = { trees: ['config', 'role/'], lost: 'secrets in its configuration' };

/** What is in engines and methods that keep more than secrets which can be read. */
const CONTENTS: Readonly<Record<string, Content>> = {
  userpass: { trees: ['users/'], lost: 'passwords: set new ones' },
  approle: { trees: ['role/'], lost: 'secret ids: issue new ones; role ids are as they were' },
  cert: { trees: ['config', 'certs/'], lost: 'nothing' },
  jwt: ROLES,
  oidc: ROLES,
  kubernetes: { trees: ['config', 'role/', 'roles/'], lost: 'tokens in its configuration' },
  ldap: { trees: ['config', 'groups/', 'users/'], lost: 'the password in its configuration' },
  pki: { trees: ['roles/'], lost: 'CAs and their keys: generate new ones' },
  ssh: { trees: ['roles/'], lost: 'the key of its CA: generate a new one' },
  database: { trees: ['config/', 'roles/', 'static-roles/'], lost: 'passwords of connections: write them again' },
  rabbitmq: { trees: ['roles/'], lost: 'its connection: write it again' },
  transit: { trees: [], lost: 'keys, and with them what they encrypted: only `quorate restore` brings them back' },
  totp: { trees: [], lost: 'keys: only `quorate restore` brings them back' },
};

/** What of this mount no snapshot gives back one by one; undefined for secrets that can be read. */
export function lostIn({ mount }: Mounted): string | undefined {
  const lost = CONTENTS[mount.type]?.lost;
  return lost === 'nothing' ? undefined : lost;
}

const FULLY_READABLE_TYPES = ['kv', 'generic', 'cert'];
const FULLY_READABLE_PATHS = /^(roles?|groups|static-creds)\/|^(entity|group)(-alias)?\//;

/** Whether a path may have fields that can be written but not read, such as a password. Unknown plugins may. */
export function hasHiddenFields(mounted: Mounted | undefined, path: string): boolean {
  if (mounted === undefined || mounted.path === 'sys/') return !/^sys\/(policy|policies|quotas)\//.test(path);
  const { type } = mounted.mount;
  if (FULLY_READABLE_TYPES.includes(type)) return false;
  const isKnown = type in CONTENTS || mounted.path === 'identity/';
  return !(isKnown && FULLY_READABLE_PATHS.test(path.slice(mounted.path.length)));
}

/** The trees of a mount that cannot be listed as a whole; the path itself for all others. */
export function treesOf({ path, mount }: Mounted, asked: string): readonly string[] {
  const trees = `${asked.replace(/^\/+|\/+$/g, '')}/` === path ? CONTENTS[mount.type]?.trees : undefined;
  return trees?.map((tree) => `${path}${tree}`) ?? [asked];
}

/**
 * Writes what an engine gives out only in part, where it is missing.
 *
 * @returns whether this path needed it
 */
export async function writeInPart(
  copy: EngineClient,
  cluster: EngineClient,
  { path: mounted, mount }: Mounted,
  path: string,
): Promise<boolean> {
  const name = path.slice(mounted.length);
  if (mount.type === 'userpass' && name.startsWith('users/')) {
    // Nobody knows this one. The engine makes no user without a password.
    await cluster.write(path, { ...(await copy.read(path)), password: randomUUID() });
    return true;
  }
  if (mount.type === 'approle' && name.startsWith('role/')) {
    await cluster.write(path, (await copy.read(path)) ?? {});
    await cluster.write(`${path}/role-id`, { role_id: (await copy.read(`${path}/role-id`))?.['role_id'] });
    return true;
  }
  return false;
}

/** Whether the engine refused what was written, and not the token. */
export const isRefusal = (error: unknown): error is EngineError =>
  error instanceof EngineError && error.status >= 400 && error.status < 500 && error.status !== 403;
