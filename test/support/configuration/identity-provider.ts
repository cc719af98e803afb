import type { Answer, Client } from './client.js';

const CALLBACK = 'http://localhost:8250/oidc/callback';
const PASSWORD = 'of a person in a test';

/** The engine's own OpenID provider, with a person `member` in the group `developers` and a `guest` in `sales`. */
export async function startIdentityProvider(admin: Client) {
  await admin.call('sys/auth/directory', { type: 'userpass' });
  for (const [person, group] of Object.entries({ member: 'developers', guest: 'sales' })) {
    await admin.call(`auth/directory/users/${person}`, { password: PASSWORD });
    const { data } = await (await signIn(admin, person)).call('auth/token/lookup-self');
    await admin.call('identity/group', { name: group, member_entity_ids: [data['entity_id']] });
  }
  await admin.call('identity/oidc/scope/groups', { template: '{"groups": {{identity.entity.groups.names}}}' });
  await admin.call('identity/oidc/client/cluster', { redirect_uris: [CALLBACK], assignments: ['allow_all'] });
  const { client_id: clientId = '', client_secret: secret = '' } = (await admin.call('identity/oidc/client/cluster'))
    .data;
  const provider = { issuer: admin.address, allowed_client_ids: [clientId], scopes_supported: ['groups'] };
  await admin.call('identity/oidc/provider/company', provider);
  return { issuer: `${admin.address}/v1/identity/oidc/provider/company`, clientId, secret };
}

/** Does what `vault login -method=oidc` and the person's browser do together. */
export async function logInWithOidc(client: Client, person: string): Promise<Answer> {
  const { data } = await client.call('auth/oidc/oidc/auth_url', { redirect_uri: CALLBACK });
  const { search } = new URL(data['auth_url'] ?? '');
  const { code, state } = await (await signIn(client, person)).call(
    `identity/oidc/provider/company/authorize${search}`,
  );
  return await client.call(`auth/oidc/oidc/callback?${new URLSearchParams({ code, state })}`);
}

async function signIn(client: Client, person: string): Promise<Client> {
  return client.as(await client.call(`auth/directory/login/${person}`, { password: PASSWORD }));
}
