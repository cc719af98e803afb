// Finds what a configuration stack has created in its cluster, and its state has lost. Changes nothing.
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { mapLimited } from '../../lib/index.js';
import { ADMINISTRATORS } from '../../schema/index.js';
import type { StateObject } from '../../terraform/add-to-state.js';
import { type Administrator, administratorNamed, administratorsGroup, GROUP_NAME } from './identities.js';

type Values = Readonly<Record<string, unknown>>;
/** The attributes that identify the existing object, with its `id`; undefined if there is none. */
type Finder = (client: EngineClient, planned: StateObject) => Promise<Values | undefined>;

const text = (value: unknown) => String(value).replace(/^\/|\/$/g, '');

function unlessUnmounted(error: unknown): undefined {
  if (error instanceof EngineError && error.status === 404) return undefined;
  throw error;
}

/** For a type whose ID is its path in the API. `{name}` stands for an attribute. */
function atPath(pattern: string): Finder {
  return async (client, { attributes }) => {
    const id = pattern.replace(/\{(\w+)\}/g, (_, name: string) => text(attributes[name]));
    return (await client.read(id)) ? { id } : undefined;
  };
}

const mount = z.object({ type: z.string(), options: z.object({ version: z.string().optional() }).nullish() });

/** A mount of another type or version is somebody else's. */
function mounted(table: string): Finder {
  return async (client, { attributes }) => {
    const id = text(attributes['path'] ?? attributes['type']);
    const [found, planned] = [(await client.read(table))?.[`${id}/`], attributes].map(
      (one) => mount.safeParse(one).data,
    );
    return found && found.type === planned?.type && found.options?.version === planned.options?.version
      ? { id }
      : undefined;
  };
}

const issuer = z.object({ certificate: z.string(), issuer_id: z.string(), key_id: z.string() });

/** The provider can neither import nor read a root CA, and creating it would add a second one. */
const rootCertificate: Finder = async (client, { attributes }) => {
  const backend = text(attributes['backend']);
  const ids = await client.list(`${backend}/issuers`);
  // Of several with one name, the default is the one in use.
  for (const id of ids.length > 1 ? ['default', ...ids] : ids) {
    const found = issuer.parse(await client.read(`${backend}/issuer/${id}`));
    const { subject, serialNumber } = new X509Certificate(found.certificate);
    if (!subject.split('\n').includes(`CN=${attributes['common_name']}`)) continue;
    const [certificate, serial_number] = [found.certificate.trim(), serialNumber.toLowerCase().match(/../g)?.join(':')];
    return {
      ...found,
      id: `${backend}/issuer/${found.issuer_id}`,
      certificate,
      issuing_ca: certificate,
      serial_number,
    };
  }
  return undefined;
};

/** The types that Quorate's configuration stack and constructs use, other than identities. */
const FINDERS: Readonly<Record<string, Finder>> = {
  vault_mount: mounted('sys/mounts'),
  vault_auth_backend: mounted('sys/auth'),
  vault_jwt_auth_backend: mounted('sys/auth'),
  vault_policy: async (client, { attributes: { name } }) =>
    (await client.policies.get(text(name))) === null ? undefined : { id: name },
  vault_approle_auth_backend_role: atPath('auth/{backend}/role/{role_name}'),
  vault_aws_auth_backend_client: atPath('auth/{backend}/config/client'),
  vault_aws_auth_backend_role: atPath('auth/{backend}/role/{role}'),
  vault_jwt_auth_backend_role: atPath('auth/{backend}/role/{role_name}'),
  vault_kubernetes_auth_backend_config: atPath('auth/{backend}/config'),
  vault_kubernetes_auth_backend_role: atPath('auth/{backend}/role/{role_name}'),
  vault_database_secret_backend_connection: atPath('{backend}/config/{name}'),
  vault_database_secret_backend_role: atPath('{backend}/roles/{name}'),
  vault_pki_secret_backend_role: atPath('{backend}/roles/{name}'),
  vault_pki_secret_backend_config_urls: atPath('{backend}/config/urls'),
  vault_pki_secret_backend_crl_config: atPath('{backend}/config/crl'),
  vault_pki_secret_backend_config_auto_tidy: atPath('{backend}/config/auto-tidy'),
  vault_pki_secret_backend_root_cert: rootCertificate,
};

/** Whether Quorate can tell if this planned object exists. */
export function isFindable({ type, name, attributes }: StateObject): boolean {
  return !attributes['namespace'] && (type in FINDERS || name === ADMINISTRATORS.resource || GROUP_NAME.test(name));
}

/** Those of these planned objects that exist, other than identities. */
export async function existingObjects(client: EngineClient, planned: readonly StateObject[]): Promise<StateObject[]> {
  const found = await mapLimited(planned.filter(isFindable), async (object) => {
    const identity = await FINDERS[object.type]?.(client, object).catch(unlessUnmounted);
    return identity ? { ...object, attributes: { ...object.attributes, ...identity } } : [];
  });
  return found.flat();
}

/** The objects of all administrators that look as `Administrators` creates them, whether or not they are listed. */
export async function existingAdministrators(client: EngineClient): Promise<StateObject[]> {
  const users = (await client.list(`auth/${ADMINISTRATORS.mount}/users`).catch(unlessUnmounted)) ?? [];
  const groups = (await client.list('identity/group/name')).filter((name) => GROUP_NAME.test(name));
  return [
    ...(await mapLimited(users, (name) => administratorNamed(client, name))).flatMap((one) =>
      one ? objectsOfUser(one) : [],
    ),
    ...(await mapLimited(groups, (name) => administratorsGroup(client, name))).flatMap((one) =>
      one ? objectsOfGroup(one) : [],
    ),
  ];
}

function objectsOfUser({ id, name: index, alias }: Administrator): StateObject[] {
  const { resource: name, lockedUser } = ADMINISTRATORS;
  const path = `auth/${ADMINISTRATORS.mount}/users/${index}`;
  const user = {
    id: path,
    path,
    data_json: lockedUser,
    ignore_absent_fields: true,
    disable_read: false,
    disable_delete: false,
  };
  return [
    { type: 'vault_identity_entity', name, index, attributes: { id, name: index, policies: [ADMINISTRATORS.policy] } },
    {
      type: 'vault_identity_entity_alias',
      name,
      index,
      attributes: { id: alias, name: index, canonical_id: id },
      dependencies: [`vault_identity_entity.${name}`],
    },
    {
      type: 'vault_generic_endpoint',
      name,
      index,
      attributes: user,
      dependencies: [`vault_identity_entity_alias.${name}`],
    },
  ];
}

function objectsOfGroup({ id, name, alias }: Administrator): StateObject[] {
  return [
    { type: 'vault_identity_group', name, attributes: { id } },
    {
      type: 'vault_identity_group_alias',
      name,
      attributes: { id: alias },
      dependencies: [`vault_identity_group.${name}`],
    },
  ];
}
