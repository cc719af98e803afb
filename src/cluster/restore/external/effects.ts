import * as z from 'zod';
import { CERTIFICATE_MOUNT, RENEWAL_MOUNT, type SnapshotManifest } from '../../../schema/index.js';
import { engineCommand, type LocatedMount } from '../../mounts.js';
import type { EntryChange, StorageDiff } from './storage-diff.js';

export const externalEffect = z.object({
  /** From the root namespace, with a trailing slash. */
  mount: z.string(),
  kind: z.string(),
  /** Number of storage entries; null when the snapshots were not compared. */
  count: z.number().nullable(),
  /** Serial numbers, or names of connections, roles and keys. */
  names: z.array(z.string()),
  message: z.string(),
  fix: z.string(),
});
/** One way in which a restored mount disagrees with the systems and clients that use it. */
export type ExternalEffect = z.infer<typeof externalEffect>;

/** What a restore does not undo outside the cluster. */
export interface ExternalReport {
  readonly effects: readonly ExternalEffect[];
  /** Why the snapshot was not compared with the replaced data, so that effects are only possible; null if it was. */
  readonly not_compared: string | null;
}

/** The restore that the fixes refer to. */
export interface RestoreTarget extends Pick<SnapshotManifest, 'id' | 'taken' | 'engine'> {
  readonly environment: string;
}

interface FixContext extends RestoreTarget {
  readonly isCompared: boolean;
  readonly write: (path: string, ...fields: string[]) => string;
  /** The name of the only entry, or a placeholder. */
  readonly name: string;
}

interface Rule {
  readonly kind: string;
  readonly applies: (mount: LocatedMount) => boolean;
  /** Its first group is the name to report. Hashes of tokens and secret IDs have none. */
  readonly key: RegExp;
  readonly changes: readonly EntryChange['change'][];
  readonly message: string;
  readonly fix: (context: FixContext) => string;
}

const ofType =
  (...types: readonly string[]) =>
  ({ type }: LocatedMount) =>
    types.includes(type.replace(/^ns_/, ''));
const isAuth = ({ path }: LocatedMount) => path.startsWith('auth/');
const isDatabase = ofType('database');
const isSelfContained = ofType(
  ...['system', 'identity', 'cubbyhole', 'agent_registry', 'kv', 'generic', 'pki', 'ssh', 'transit', 'totp'],
  ...['token', 'userpass', 'approle', 'cert'],
);
/** Whether it may log in to another system. Unknown plugins count. */
const isConnected = (mount: LocatedMount) => !isSelfContained(mount);
const managesAccounts = (mount: LocatedMount) => isConnected(mount) && !isAuth(mount);
const WRITTEN = ['added', 'changed'] as const;

const REVOKED: Rule = {
  kind: 'revoked-certificates',
  applies: ofType('pki'),
  key: /^revoked\/(.+)/,
  changes: ['added'],
  message: 'certificates that were revoked since the snapshot become valid again',
  fix: ({ environment, id, isCompared, write }) =>
    isCompared
      ? `After the restore, run \`quorate secret revoke-again ${environment} --snapshot ${id}\`.`
      : `Take their serial numbers from the last published CRL, and run ${write('revoke', 'serial_number=SERIAL')}.`,
};

const RULES: readonly Rule[] = [
  REVOKED,
  {
    kind: 'issued-certificates',
    applies: ofType('pki'),
    key: /^certs\/(.+)/,
    changes: ['added'],
    message: 'certificates that were issued since the snapshot stay valid, but the engine forgets them',
    fix: ({ write }) => `To revoke one, you need its file: ${write('revoke', 'certificate=@FILE')}.`,
  },
  {
    kind: 'issuers',
    applies: ofType('pki', 'ssh'),
    key: /^config\/(?:issuer\/(.+)|ca_private_key)/,
    changes: [...WRITTEN, 'removed'],
    message: 'CAs that were created, changed, revoked or deleted since the snapshot are reverted',
    fix: () => 'Repeat the change. The key of a new CA is lost: generate another, and have clients trust it.',
  },
  {
    kind: 'root-credentials',
    applies: isDatabase,
    key: /^config\/(.+)/,
    changes: WRITTEN,
    message: 'database connections that were rotated or written since the snapshot lose their current password',
    fix: ({ write, name }) =>
      `If the engine cannot log in, set a new password in the database, then run ${write(`config/${name}`, 'password=-')} and ${write(`rotate-root/${name}`)}.`,
  },
  {
    kind: 'root-credentials',
    applies: (mount) => isConnected(mount) && !isDatabase(mount),
    key: /^(config(?:\/(?:root|client|access|connection))?)$/,
    changes: WRITTEN,
    message: 'configuration that was rotated or written since the snapshot loses its current credentials',
    fix: () => 'If the engine cannot log in, issue new credentials in that system, and write the configuration again.',
  },
  {
    kind: 'static-credentials',
    applies: managesAccounts,
    key: /^(?:static-role|static-creds|static-account|roleset|creds|password)\/(.+)/,
    changes: WRITTEN,
    message: 'static roles that were rotated or written since the snapshot lose their current password',
    fix: ({ write, name }) => `Rotate each again; for databases and LDAP: ${write(`rotate-role/${name}`)}.`,
  },
  {
    kind: 'orphaned-credentials',
    applies: managesAccounts,
    key: /^lease:(.+)/,
    changes: ['added'],
    message: 'users and credentials that were issued since the snapshot lose their lease, so nothing revokes them',
    fix: ({ taken }) =>
      `Have their clients fetch new ones. Then delete in that system the users that the engine created between ${taken} and the restore.`,
  },
  {
    kind: 'keys',
    applies: ofType('transit', 'totp'),
    key: /^(?:policy|key)\/(.+)/,
    changes: WRITTEN,
    message: 'keys that were created, rotated or changed since the snapshot are reverted, and their new versions lost',
    fix: () =>
      'Data encrypted with those versions opens only with a later snapshot: decrypt it before the restore, or keep the safety snapshot. Enroll TOTP users again.',
  },
  {
    kind: 'revoked-logins',
    applies: isAuth,
    key: /^(?:lease:|secret_id\/|(?:user|cert|role)\/(.+))/,
    changes: ['removed'],
    message: 'tokens, secret IDs, users and roles that were removed since the snapshot work again, unless expired',
    fix: () => 'Repeat the revocations and deletions that the audit log shows.',
  },
  {
    kind: 'login-credentials',
    applies: ofType('userpass', 'approle', 'cert'),
    key: /^(?:(?:user|crls)\/(.+)|secret_id\/)/,
    changes: WRITTEN,
    message: 'passwords, secret IDs and CRLs that were written since the snapshot are reverted',
    fix: () => 'Set or issue them again.',
  },
];

const OWN_MOUNTS = [`${RENEWAL_MOUNT}/`, `auth/${CERTIFICATE_MOUNT}/`];

function rulesOf(mount: LocatedMount): readonly Rule[] {
  return OWN_MOUNTS.includes(mount.namespace + mount.path) ? [] : RULES.filter(({ applies }) => applies(mount));
}

/** Whether a change of this storage entry can have an effect. */
export function isRelevant(mount: LocatedMount, key: string): boolean {
  return RULES.some((rule) => rule.key.test(key) && rule.applies(mount));
}

/** One name for each entry that the rule matches; empty where it has none. */
function matches(rule: Rule, entries: readonly EntryChange[]): string[] {
  return entries
    .filter(({ key, change }) => rule.changes.includes(change) && rule.key.test(key))
    .map(({ key }) => rule.key.exec(key)?.[1] ?? '');
}

/** The effects of reverting these changes. */
export function effectsOf(diff: StorageDiff, target: RestoreTarget): ExternalEffect[] {
  return [...diff]
    .flatMap(([mount, entries]) => rulesOf(mount).map((rule) => effectOf(rule, mount, matches(rule, entries), target)))
    .filter(({ count }) => count !== 0);
}

/** The effects that these mounts can have, for when their changes are unknown. */
export function possibleEffects(mounts: readonly LocatedMount[], target: RestoreTarget): ExternalEffect[] {
  return mounts.flatMap((mount) => rulesOf(mount).map((rule) => effectOf(rule, mount, null, target)));
}

/** The certificates that were revoked. `isStored`: the older snapshot has it, so its serial number is enough. */
export function revocationsIn(diff: StorageDiff) {
  return [...diff].flatMap(([mount, entries]) => {
    if (!rulesOf(mount).includes(REVOKED)) return [];
    const written = new Set(entries.map(({ key }) => key));
    return matches(REVOKED, entries).map((serial) => ({ mount, serial, isStored: !written.has(`certs/${serial}`) }));
  });
}

function effectOf(
  { kind, message, fix }: Rule,
  { namespace, path }: LocatedMount,
  found: readonly string[] | null,
  target: RestoreTarget,
): ExternalEffect {
  const mount = namespace + path;
  const names = [...new Set(found)].filter(Boolean);
  const write: FixContext['write'] = (below, ...fields) =>
    engineCommand(target.engine.name, fields.length > 0 ? 'write' : 'write -f', mount + below, ...fields);
  const context = { ...target, write, isCompared: found !== null, name: (names.length === 1 && names[0]) || 'NAME' };
  return { mount, kind, count: found?.length ?? null, names, message, fix: fix(context) };
}

const MOST_NAMED = 3;

/** The report as lines of text; none if the comparison found nothing. */
export function externalLines({ effects, not_compared }: ExternalReport): string[] {
  const lines = effects.flatMap(({ mount, count, names, message, fix }) => {
    const listed = [...names.slice(0, MOST_NAMED), ...(names.length > MOST_NAMED ? ['...'] : [])].join(', ');
    return [`  ${mount}: ${message}${count === null ? '' : ` (${count}${listed && `: ${listed}`})`}`, `    ${fix}`];
  });
  if (not_compared === null)
    return lines.length > 0 ? ['a restore changes nothing outside the cluster:', ...lines] : [];
  return [
    `revocations, rotations and leases since the snapshot are lost, and could not be listed: ${not_compared}`,
    ...(lines.length > 0 ? ['check these mounts:', ...lines] : []),
  ];
}
