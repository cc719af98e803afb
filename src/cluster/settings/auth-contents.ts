import { AUTH_LISTS } from '../../custody/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';

/** What disabling each auth method would delete, by its path. `counts` is null if the engine does not list it. */
export type AuthContents = Record<string, { type: string; counts: Record<string, number> | null }>;

/** Most types, and most plugins, have only `role`. */
const LISTS = new Map<string, readonly (keyof typeof AUTH_LISTS)[]>([
  ['userpass', ['users']],
  ['radius', ['users']],
  ['ldap', ['users', 'groups']],
  ['okta', ['users', 'groups']],
  ['kerberos', ['groups']],
  ['cert', ['certs']],
  ['cf', ['roles']],
  ['github', ['map/teams', 'map/users']],
]);

/** Counts the roles, users and groups of those of these auth methods that are enabled; null for no paths. */
export async function authContents(engine: EngineClient, paths: readonly string[]): Promise<AuthContents | null> {
  if (paths.length === 0) return null;
  const mounts = await engine.auth.list();
  const contents = paths.map(async (path) => {
    const type = mounts[`${path}/`]?.type;
    return type === undefined ? [] : [[path, { type, counts: await countsOf(engine, path, type) }] as const];
  });
  return Object.fromEntries((await Promise.all(contents)).flat());
}

async function countsOf(engine: EngineClient, path: string, type: string): Promise<Record<string, number> | null> {
  const counts: Record<string, number> = {};
  try {
    for (const list of LISTS.get(type) ?? ['role'])
      counts[AUTH_LISTS[list]] = (await engine.list(`auth/${path}/${list}`)).length;
    return counts;
  } catch (error) {
    // The observer's policy is from an old snapshot, or a plugin has other paths.
    if (error instanceof EngineError) return null;
    throw error;
  }
}
