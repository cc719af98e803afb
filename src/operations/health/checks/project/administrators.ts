import * as z from 'zod';
import { readSpec } from '../../../../cluster/index.js';
import type { EngineClient } from '../../../../engine/index.js';
import { openEnvironment } from '../../../../environment/index.js';
import { mapLimited } from '../../../../lib/index.js';
import { ADMINISTRATORS, reasonOf, visible } from '../../../../schema/index.js';
import { configurationStacks } from '../../../../terraform/configuration-stacks.js';
import { keyReminders } from '../../../offboard/reminders.js';
import type { Check } from '../../check.js';
import { ok } from '../../finding.js';
import { warning } from './problems.js';

const declared = z.object({
  resource: z.object({
    vault_identity_entity: z.object({ [ADMINISTRATORS.resource]: z.object({ for_each: z.string() }) }),
    vault_identity_group: z.record(z.string(), z.unknown()).default({}),
  }),
});

/** Compares who has the administrators' policy with the stack. Quorate's own logins may not read that, so it uses the caller's. */
export const administrators: Check<'project'> = {
  name: 'administrators',
  observes: 'project',
  async run({ project, environment: name, asCaller }) {
    if (name === null || asCaller === undefined) return [];
    const stack = administratorsIn(project, name);
    if (stack === undefined) return [];
    const login = `Run \`npx quorate login ${name}${stack.listed.length === 0 ? ' --bootstrap NAME' : ''}\`.`;
    try {
      const environment = openEnvironment(project, name);
      const spec = await readSpec(environment.store);
      if (!spec) return [];
      const holders = await asCaller(policyHolders);
      if (!holders) return [warning('not checked: you are not logged in', login)];
      const unlisted = holders.filter((path) => !stack.listed.includes(path)).map(visible);
      if (unlisted.length > 0) {
        const message = `not in ${stack.name}, but with the policy ${ADMINISTRATORS.policy}: ${unlisted.join(', ')}`;
        const fix = `\`npx quorate exec ${name} -- npx quorate deploy ${stack.name}\` removes those that it has created. Edit or delete the others with \`vault\`.`;
        return [warning(message, fix)];
      }
      // The list is not correct while somebody's access is still being removed.
      if ((await keyReminders(environment, spec)).length > 0) return [];
      return [ok(`only those in ${stack.name} have the policy ${ADMINISTRATORS.policy}`)];
    } catch (error) {
      return [warning(`could not be checked: ${reasonOf(error)}`, login)];
    }
  },
};

/** The stack that declares the environment's administrators, with their API paths. */
function administratorsIn(project: string, environment: string) {
  for (const stack of configurationStacks(project)) {
    const resources = declared.safeParse(stack.configuration).data?.resource;
    if (!resources || stack.environment !== environment) continue;
    const users = [...resources.vault_identity_entity.administrator.for_each.matchAll(/"([\w.-]+)"/g)];
    const listed = [
      ...users.map(([, user]) => `identity/entity/name/${user}`),
      ...Object.keys(resources.vault_identity_group).map((group) => `identity/group/name/${group}`),
    ];
    return { name: stack.name, listed };
  }
  return undefined;
}

/** Of each kind, each of which costs a request. */
const MOST_OBJECTS = 5_000;
const policies = z.array(z.string()).nullish();
const withPolicies = z.object({ policies, token_policies: policies });

/** Where each type of auth method lists what gives policies to tokens. */
const GRANTS: Readonly<Record<string, readonly string[]>> = {
  userpass: ['users'],
  ldap: ['users', 'groups'],
  cert: ['certs'],
  ...Object.fromEntries(['approle', 'jwt', 'oidc', 'kubernetes'].map((type) => [type, ['role']])),
};

/** The API paths of the entities, groups, users and roles that have the policy. @throws Error if there are too many to read */
async function policyHolders(client: EngineClient): Promise<readonly string[]> {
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

export const CHECKS = [administrators];
