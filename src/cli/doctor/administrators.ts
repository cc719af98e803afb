import * as z from 'zod';
import { findProjectDir } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { ADMINISTRATORS, hasCode, reasonOf, visible } from '../../schema/index.js';
import { configurationStacks } from '../../terraform/configuration-stacks.js';
import { policyHolders } from '../configuration/identities.js';
import { deployed } from '../day-two.js';
import { ownerOf, ownToken } from '../login/own-token.js';
import { withSession } from '../login/session.js';
import { type Finding, ok, warn } from './finding.js';

const CHECK = 'administrators';
const declared = z.object({
  resource: z.object({
    vault_identity_entity: z.object({ [ADMINISTRATORS.resource]: z.object({ for_each: z.string() }) }),
    vault_identity_group: z.record(z.string(), z.unknown()).default({}),
  }),
});

/** Compares who has the administrators' policy with the stack. Quorate's own logins may not read that, so it uses the caller's. */
export async function checkAdministrators(io: CommandIO, name: string | undefined): Promise<readonly Finding[]> {
  const [stack] = configurationStacks(findProjectDir(io.cwd)).flatMap(({ environment, configuration, ...rest }) => {
    const resources = declared.safeParse(configuration).data?.resource;
    return resources && environment === name ? { ...rest, resources } : [];
  });
  if (name === undefined || stack === undefined) return [];
  const { vault_identity_entity: entities, vault_identity_group: groups } = stack.resources;
  const listed = [
    ...[...entities.administrator.for_each.matchAll(/"([\w.-]+)"/g)].map(([, user]) => `identity/entity/name/${user}`),
    ...Object.keys(groups).map((group) => `identity/group/name/${group}`),
  ];
  const login = `Run \`npx quorate login ${name}${listed.length === 0 ? ' --bootstrap NAME' : ''}\`.`;
  try {
    const holders = await withSession(
      { ...io, note: () => undefined },
      { name, ...(await deployed(io.cwd, name)) },
      async (session) => {
        const { token } = await ownToken(session);
        return (await ownerOf(session, token)) && (await policyHolders(session.client.withToken(token)));
      },
    );
    if (!holders) return [warn(CHECK, 'not checked: you are not logged in', login)];
    const unlisted = holders.filter((path) => !listed.includes(path));
    if (unlisted.length === 0)
      return [ok(CHECK, `only those in ${stack.name} have the policy ${ADMINISTRATORS.policy}`)];
    return [
      warn(
        CHECK,
        `not in ${stack.name}, but with the policy ${ADMINISTRATORS.policy}: ${unlisted.map(visible).join(', ')}`,
        `\`npx quorate exec ${name} -- npx quorate deploy ${stack.name}\` removes those that it has created. Edit or delete the others with \`vault\`.`,
      ),
    ];
  } catch (error) {
    return hasCode(error, 'QRT-NOT-DEPLOYED') ? [] : [warn(CHECK, `could not be checked: ${reasonOf(error)}`, login)];
  }
}
