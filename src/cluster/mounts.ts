import type { EngineClient, Mount } from '../engine/index.js';
import { shellWord } from '../lib/index.js';
import type { Logins } from './logins.js';
import { readNamespaces } from './namespaces.js';

/** A secrets engine or an auth method, with its location. */
export interface LocatedMount extends Pick<Mount, 'type' | 'uuid'> {
  /** With a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  /** Within the namespace, as clients write it: `pki/`, `auth/ldap/`. */
  readonly path: string;
}

/** The secrets engines and auth methods of one namespace. */
export async function mountsIn(root: EngineClient, namespace = ''): Promise<LocatedMount[]> {
  const engine = root.inNamespace(namespace);
  const located = (prefix: string) => (mounts: Readonly<Record<string, Mount>>) =>
    Object.entries(mounts).map(([path, { type, uuid }]) => ({ namespace, path: prefix + path, type, uuid }));
  return (
    await Promise.all([engine.mounts.list().then(located('')), engine.auth.list().then(located('auth/'))])
  ).flat();
}

/** The mounts of all unsealed namespaces. Only `configure` may list those below the root namespace. */
export async function allMounts(logins: Pick<Logins, 'as'>, address: string): Promise<readonly LocatedMount[]> {
  const operator = await logins.as('operator', address);
  const [mounts, namespaces] = await Promise.all([mountsIn(operator), readNamespaces(operator)]);
  for (const { path } of namespaces.filter(({ sealed }) => sealed !== true)) {
    mounts.push(...(await mountsIn(await logins.as('configure', address), path)));
  }
  return mounts;
}

/** A command of the engine's own CLI for a message, in backticks. @param path from the root namespace */
export function engineCommand(engine: string, verb: string, path: string, ...fields: readonly string[]): string {
  return `\`${[engine === 'openbao' ? 'bao' : 'vault', verb, shellWord(path), ...fields].join(' ')}\``;
}
