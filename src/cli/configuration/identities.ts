// Who has the administrators' policy, according to the cluster.
import * as z from 'zod';
import type { EngineClient } from '../../engine/index.js';
import { mapLimited } from '../../lib/index.js';
import { ADMINISTRATORS } from '../../schema/index.js';

/** The name that `Administrators` gives to the group of an identity provider. */
export const GROUP_NAME = /^administrators-[0-9a-f]{8}$/;
/** Of each kind, each of which costs a request. */
const MOST_OBJECTS = 5_000;

const alias = z.object({ id: z.string(), name: z.string(), mount_path: z.string() }).partial();
const policies = z.array(z.string()).nullish();
const identity = z.object({ id: z.string(), policies, aliases: z.array(alias).nullish(), alias: alias.nullish() });
const withPolicies = z.object({ policies, token_policies: policies });

/** An entity or a group, and the ID of its alias. */
export interface Administrator {
  readonly id: string;
  readonly name: string;
  readonly alias: string;
}

async function withPolicy(client: EngineClient, kind: 'entity' | 'group', name: string) {
  const found = identity.safeParse(await client.read(`identity/${kind}/name/${name}`)).data;
  return found?.policies?.includes(ADMINISTRATORS.policy) ? found : undefined;
}

/** The entity that has the policy, this name, and a password login of the same name. */
export async function administratorNamed(client: EngineClient, name: string): Promise<Administrator | undefined> {
  const found = await withPolicy(client, 'entity', name);
  const login = found?.aliases?.find((one) => one.name === name && one.mount_path === `auth/${ADMINISTRATORS.mount}/`);
  return found && login?.id ? { id: found.id, name, alias: login.id } : undefined;
}

/** The external group that has the policy and this name. */
export async function administratorsGroup(client: EngineClient, name: string): Promise<Administrator | undefined> {
  const found = await withPolicy(client, 'group', name);
  return found?.alias?.id ? { id: found.id, name, alias: found.alias.id } : undefined;
}

/** Where each type of auth method lists what gives policies to tokens. */
const GRANTS: Readonly<Record<string, readonly string[]>> = {
  userpass: ['users'],
  ldap: ['users', 'groups'],
  cert: ['certs'],
  ...Object.fromEntries(['approle', 'jwt', 'oidc', 'kubernetes'].map((type) => [type, ['role']])),
};

/** The API paths of the entities, groups, users and roles that have the policy. @throws Error if there are too many to read */
export async function policyHolders(client: EngineClient): Promise<readonly string[]> {
  const methods = z.record(z.string(), z.object({ type: z.string() })).parse(await client.read('sys/auth'));
  const ofMethods = Object.entries(methods).flatMap(([path, { type }]) =>
    (GRANTS[type] ?? []).map((list) => `auth/${path}${list}`),
  );
  const holders: string[] = [];
  for (const list of ['identity/entity/name', 'identity/group/name', ...ofMethods]) {
    const names = await client.list(list);
    if (names.length > MOST_OBJECTS) throw new Error(`${list} has more than ${MOST_OBJECTS} entries`);
    await mapLimited(names, async (name) => {
      const found = withPolicies.safeParse(await client.read(`${list}/${name}`)).data;
      if ([found?.policies, found?.token_policies].flat().includes(ADMINISTRATORS.policy))
        holders.push(`${list}/${name}`);
    });
  }
  return holders.sort();
}
