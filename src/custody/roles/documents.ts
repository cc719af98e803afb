import { type CataloguePlugin, CERTIFICATE_MOUNT, RAFT_KEYS_PATH, RENEWAL_MOUNT } from '../../schema/index.js';
import { type PolicyDocument, type PolicyRules, policyDocument } from './policy.js';
import type { LoginRole } from './role.js';

const pathOf = ({ type, name }: CataloguePlugin) => `sys/plugins/catalog/${type}/${name}`;

const rules: Readonly<Record<LoginRole, (names: ConfigurableNames) => PolicyRules>> = {
  observer: observerRules,
  configure: configureRules,
  operator: ({ followers }) => ({ ...operatorRules, ...(followers && failoverRules) }),
  gate: () => gateRules,
  restore: () => restoreRules,
  agent: () => agentRules,
  admin: () => adminRules,
};

/** Selects the roles that exist on a cluster. */
export interface RoleSelection {
  /** Whether there is a role for administrators. By default only a lab has one. */
  readonly admin: boolean;
}

/** Names of the roles that exist. */
export function loginRoles({ admin }: RoleSelection): LoginRole[] {
  return ['observer', 'operator', 'gate', 'configure', 'restore', 'agent', ...(admin ? (['admin'] as const) : [])];
}

/** Name of a role's policy. Users' policies cannot have such a name. */
export function policyNameOf(role: LoginRole): string {
  return `quorate-${role}`;
}

/** The policies of all roles that exist. */
export function policyDocuments(
  selection: RoleSelection,
  names: ConfigurableNames = { policies: [], auth_methods: [] },
): PolicyDocument[] {
  return loginRoles(selection).map((role) => policyDocument(policyNameOf(role), rules[role](names)));
}

/** Everything. By default this role exists in labs only; elsewhere administrators start with `quorate keys root`. */
const adminRules: PolicyRules = { '*': ['create', 'read', 'update', 'patch', 'delete', 'list', 'sudo'] };

/**
 * Nodes take snapshots, which only the seal can open. The leader reads how many leases there are, and who votes: it may
 * have to leave the lead to others. A node's certificate says which node it is.
 */
const agentRules: PolicyRules = {
  'sys/storage/raft/snapshot': ['read'],
  'sys/storage/raft/configuration': ['read'],
  // The only place that has the number of all leases: `sys/leases/count` counts those that cannot be revoked.
  'sys/metrics': ['read'],
  'auth/token/lookup-self': ['read'],
  'auth/token/renew-self': ['update'],
  // For failing background work: the paths of mounts, and the ids and errors of irrevocable leases.
  'sys/mounts': ['read'],
  'sys/leases/count': ['read'],
  'sys/leases': ['read', 'sudo'],
  // Before its machine shuts down.
  'sys/step-down': ['update', 'sudo'],
};

/**
 * For the trust gate, which tests a write through a new node: it logs in there for a service token and revokes the
 * token. The token allows nothing else.
 */
const gateRules: PolicyRules = { 'auth/token/revoke-self': ['update'] };

/** How many levels of namespaces Quorate's roles can list. A policy has no wildcard for several path segments. */
export const NAMESPACE_DEPTH = 4;

/** Lists namespaces, and reads whether they are sealed. */
const namespaceRules: PolicyRules = Object.fromEntries(
  Array.from({ length: NAMESPACE_DEPTH }, (_, depth) => `${'+/'.repeat(depth)}sys/namespaces`).flatMap((path) => [
    [path, ['list']],
    [`${path}/+/seal-status`, ['read']],
  ]),
);

/** Reads the state of the cluster, but no secrets and no leases. */
const stateRules: PolicyRules = {
  'sys/storage/raft/configuration': ['read'],
  'sys/storage/raft/autopilot/state': ['read'],
  'sys/storage/raft/autopilot/configuration': ['read'],
  'sys/version-history': ['list'],
  'sys/ha-status': ['read'],
  'sys/host-info': ['read'],
  'sys/config/state/sanitized': ['read'],
  'sys/metrics': ['read'],
  ...namespaceRules,
  'auth/token/lookup-self': ['read'],
};

/** The lists of an auth method that plans count, each with the noun for its entries. */
export const AUTH_LISTS = {
  role: 'role',
  roles: 'role',
  users: 'user',
  groups: 'group',
  certs: 'certificate role',
  'map/teams': 'team',
  'map/users': 'user',
} as const;

/**
 * Reads the state, and the settings that a deploy keeps as declared. A plan can so show changes made manually without
 * being able to make any. Of the users' policies and auth methods it reads only those that the stack declares.
 */
function observerRules({ policies, auth_methods, plugins = [] }: ConfigurableNames): PolicyRules {
  return {
    ...stateRules,
    'sys/policies/acl': ['list'],
    'sys/policies/acl/quorate-*': ['read'],
    'sys/auth': ['read'],
    [`auth/${CERTIFICATE_MOUNT}/certs/*`]: ['read'],
    'sys/mounts': ['read'],
    [`${RENEWAL_MOUNT}/cert/ca`]: ['read'],
    [`${RENEWAL_MOUNT}/keys`]: ['list'],
    [`${RENEWAL_MOUNT}/roles/*`]: ['read'],
    // The engine requires `sudo` to list audit devices. Without `create`, `update` or `delete` it allows no changes.
    'sys/audit': ['read', 'sudo'],
    ...issuerRules(''),
    ...catalogueReadingRules(plugins),
    ...Object.fromEntries(policies.map((name) => [`sys/policies/acl/${name}`, ['read'] as const])),
    ...Object.fromEntries(
      auth_methods.flatMap((path) =>
        Object.keys(AUTH_LISTS).map((list) => [`auth/${path}/${list}`, ['list'] as const]),
      ),
    ),
  };
}

/**
 * Allows the API calls of a convergence's steps. Policies and audit devices are unreachable, and auth methods can only
 * be listed: a deploy can change the members, but never permissions. `promote` and `demote` exist on OpenBao only.
 */
const operatorRules: PolicyRules = {
  ...stateRules,
  // Mounts and auth methods tell which plugins a new engine needs.
  'sys/mounts': ['read'],
  'sys/auth': ['read'],
  'sys/storage/raft/autopilot/configuration': ['read', 'update'],
  'sys/storage/raft/snapshot': ['read'],
  'sys/storage/raft/remove-peer': ['update'],
  'sys/storage/raft/promote': ['update'],
  'sys/storage/raft/demote': ['update'],
  'sys/step-down': ['update', 'sudo'],
  // Paths and clients of the requests for which a step-down would wait, without headers or bodies.
  'sys/in-flight-req': ['read'],
  // Rotating the encryption key changes no token, share or secret.
  'sys/key-status': ['read'],
  'sys/rotate': ['update', 'sudo'],
};

/** Deletes the key of the cluster port. The path exists only for a moment, on a non-voter that takes the cluster over. */
const failoverRules: PolicyRules = { [RAFT_KEYS_PATH]: ['delete', 'sudo'] };

/**
 * Restores a snapshot. That also restores old policies and tokens, so this is a separate role, for people and not for
 * CI. Its use is in the audit log.
 */
const restoreRules: PolicyRules = {
  'sys/storage/raft/snapshot': ['update'],
  'sys/storage/raft/snapshot-force': ['update'],
  'auth/token/lookup-self': ['read'],
};

/** Names of the user's policies and auth methods that the stack declares. The role `configure` may change them. */
interface ConfigurableNames {
  readonly policies: readonly string[];
  /** Paths of auth methods. */
  readonly auth_methods: readonly string[];
  /** Those of the image, which it may register. @default none */
  readonly plugins?: readonly CataloguePlugin[];
  /** Whether the stack has non-voters. @default false */
  readonly followers?: boolean;
}

/**
 * Changes Quorate's own policies, certificate roles and audit devices, and the policies and auth methods that the stack
 * declares. Everything else that users configured is unreachable. A holder of this role can give themselves more
 * permissions, so it is not for CI. Its use is in the audit log.
 */
function configureRules({ policies, auth_methods, plugins = [] }: ConfigurableNames): PolicyRules {
  return {
    ...urlRules,
    ...ownRules,
    ...registeringRules(plugins),
    ...Object.fromEntries(policies.map((name) => [`sys/policies/acl/${name}`, CHANGE])),
    ...Object.fromEntries(
      auth_methods.flatMap((path) => [
        [`sys/auth/${path}`, [...CHANGE, 'sudo']],
        [`sys/auth/${path}/tune`, ['read', 'update', 'sudo']],
      ]),
    ),
  };
}

/** Reads the issuers of a namespace, and whether they are in use. The list of clients has no client secret. */
function issuerRules(namespace: string): PolicyRules {
  return {
    [`${namespace}identity/oidc/config`]: ['read'],
    ...Object.fromEntries(
      ['provider', 'client', 'role'].map((list) => [`${namespace}identity/oidc/${list}`, ['list']]),
    ),
  };
}

/** Where a PKI mount has the URLs that it puts into certificates. */
export const PKI_URL_PATHS = ['config/urls', 'config/cluster', 'issuer/default'] as const;

/**
 * Reads the URLs that clients keep, in mounts with up to three path segments, namespaces included. A policy cannot
 * select mounts by type. Secrets of KV version 2 are denied, but one of version 1 with exactly such a name would match,
 * so only `configure` has these rules.
 */
const urlRules: PolicyRules = Object.fromEntries([
  ...['', '+/', '+/+/'].flatMap((prefix) => [
    ...Object.entries(issuerRules(prefix)),
    ...PKI_URL_PATHS.map((path) => [`${prefix}+/${path}`, ['read']]),
  ]),
  ['+/data/identity/oidc/config', ['deny']],
  ...['+/data', '+/data/+', '+/+/data'].flatMap((kv) => PKI_URL_PATHS.map((path) => [`${kv}/${path}`, ['deny']])),
  ...['auth/+', 'auth/+/+'].flatMap((method) => [
    [`${method}/role`, ['list']],
    // OpenBao matches a list of `role/` against this rule.
    [`${method}/role/+`, ['read', 'list']],
  ]),
]);

const CHANGE = ['create', 'read', 'update', 'delete'] as const;

const ownRules: PolicyRules = {
  'sys/policies/acl': ['list'],
  'sys/policies/acl/quorate-*': ['create', 'read', 'update', 'delete'],
  'sys/auth': ['read'],
  [`sys/auth/${CERTIFICATE_MOUNT}`]: ['create', 'read', 'update', 'sudo'],
  [`sys/auth/${CERTIFICATE_MOUNT}/tune`]: ['read', 'update', 'sudo'],
  [`auth/${CERTIFICATE_MOUNT}/certs`]: ['list'],
  [`auth/${CERTIFICATE_MOUNT}/certs/*`]: ['create', 'read', 'update', 'delete'],
  // The PKI mount with which nodes renew their certificates.
  'sys/mounts': ['read'],
  [`sys/mounts/${RENEWAL_MOUNT}`]: ['create', 'read', 'update'],
  [`sys/mounts/${RENEWAL_MOUNT}/tune`]: ['read', 'update'],
  [`${RENEWAL_MOUNT}/*`]: ['create', 'read', 'update', 'delete', 'list'],
  'sys/audit': ['read', 'sudo'],
  'sys/audit/quorate-*': ['create', 'update', 'delete', 'sudo'],
  'sys/storage/raft/autopilot/configuration': ['read', 'update'],
  // Tells which plugins the namespaces use. These patterns could also match a secret, so other roles do not have them.
  ...Object.fromEntries(
    Array.from({ length: NAMESPACE_DEPTH }, (_, depth) => '+/'.repeat(depth + 1)).flatMap((namespace) => [
      [`${namespace}sys/mounts`, ['read']],
      [`${namespace}sys/auth`, ['read']],
    ]),
  ),
  // Has the issuer of identity tokens, and nothing else.
  'identity/oidc/config': ['read', 'update'],
  'identity/oidc/provider/default': { capabilities: ['update'], parameters: { issuer: [] } },
  // Tells which nodes are members: only their certificates are accepted.
  'sys/storage/raft/configuration': ['read'],
  'auth/token/lookup-self': ['read'],
};

/** Lists the catalog, and reads the entries of these plugins, for which the engine requires `sudo`. */
function catalogueReadingRules(plugins: readonly CataloguePlugin[]): PolicyRules {
  if (plugins.length === 0) return {};
  return {
    'sys/plugins/catalog': ['read'],
    ...Object.fromEntries(plugins.map((plugin) => [pathOf(plugin), ['read', 'sudo'] as const])),
  };
}

/**
 * Registers these plugins and nothing else. To register is to run a program on the leader, so only the files and
 * checksums of the image are allowed, without arguments, variables or containers.
 */
function registeringRules(plugins: readonly CataloguePlugin[]): PolicyRules {
  return Object.fromEntries(
    plugins.map((plugin) => {
      const versions = plugins.filter((other) => pathOf(other) === pathOf(plugin));
      // An empty list would allow every value.
      const allowed = (['command', 'sha256', 'version'] as const)
        .map((field) => [field, versions.flatMap((one) => one[field] ?? [])] as const)
        .filter(([, values]) => values.length > 0);
      return [pathOf(plugin), { capabilities: ['read', 'update', 'sudo'], parameters: Object.fromEntries(allowed) }];
    }),
  );
}
