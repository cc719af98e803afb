// Who has the administrators' policy, according to the cluster.
import * as z from 'zod';
import type { EngineClient } from '../../engine/index.js';
import { ADMINISTRATORS } from '../../schema/index.js';

/** The name that `Administrators` gives to the group of an identity provider. */
export const GROUP_NAME = /^administrators-[0-9a-f]{8}$/;

const alias = z.object({ id: z.string(), name: z.string(), mount_path: z.string() }).partial();
const policies = z.array(z.string()).nullish();
const identity = z.object({ id: z.string(), policies, aliases: z.array(alias).nullish(), alias: alias.nullish() });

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
