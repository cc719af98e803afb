import * as z from 'zod';
import { azureIdentity } from '../../engine/cloud-identity.js';
import { cachedToken } from '../../lib/cached-token.js';
import { webJson } from '../../lib/web-request.js';
import { AZURE_HOST, type IdentityDocument, MACHINE_USERS, METADATA_ADDRESS } from '../../protocol/index.js';
import { TABLE } from '../entry/packet-filter.js';
import { askKeyService } from '../prepare/key-access.js';

const issued = z.object({ access_token: z.string(), expires_on: z.coerce.number() });

/** Two managed identities. The engine's library takes the agent for the identity endpoint of App Service. */
export function onAzure(
  { agent, engine }: NonNullable<IdentityDocument['azure']>,
  service = `http://${METADATA_ADDRESS}`,
) {
  async function tokenOf(client_id: string, resource: string) {
    const url = `${service}/metadata/identity/oauth2/token?${new URLSearchParams({ 'api-version': '2018-02-01', resource, client_id })}`;
    const { access_token: token, expires_on } = issued.parse(
      await webJson({ url, headers: { metadata: 'true' }, deadlineMs: 20_000 }),
    );
    return { token, expires: expires_on * 1_000 };
  }
  const forStorage = cachedToken(() => tokenOf(agent, 'https://storage.azure.com/'));
  return {
    ...azureIdentity(engine, (resource) => tokenOf(engine, resource)),
    // The host gives out the machine's secrets, too. Its DNS server stays open.
    rules: [
      `add rule ${TABLE} output meta skuid ${MACHINE_USERS.engine} ip daddr ${AZURE_HOST} tcp dport != 53 reject`,
    ],
    async mayUseKey(key: string) {
      await askKeyService(`${key}?api-version=7.4`, (await tokenOf(engine, 'https://vault.azure.net')).token);
      return true;
    },
    storageToken: async () => (await forStorage()).token,
  };
}
