import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { keptToken, webJson } from '../../lib/index.js';
import {
  AZURE_HOST,
  CREDENTIALS_PORT,
  type IdentityDocument,
  MACHINE_USERS,
  METADATA_ADDRESS,
} from '../../schema/index.js';
import { TABLE } from '../entry/packet-filter.js';

/** Not a secret: no request that somebody tricks the engine into sending has this header. */
const HEADER = 'quorate';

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
  const forStorage = keptToken(() => tokenOf(agent, 'https://storage.azure.com/'));
  return {
    variables: { IDENTITY_ENDPOINT: `http://127.0.0.1:${CREDENTIALS_PORT}/engine`, IDENTITY_HEADER: HEADER },
    // The host gives out the machine's secrets, too. Its DNS server stays open.
    rules: [
      `add rule ${TABLE} output meta skuid ${MACHINE_USERS.engine} ip daddr ${AZURE_HOST} tcp dport != 53 reject`,
    ],
    async answerEngine({ url = '', headers }: IncomingMessage) {
      const { pathname, searchParams } = new URL(url, service);
      const [resource, asked] = [searchParams.get('resource'), searchParams.get('client_id') ?? engine];
      if (pathname !== '/engine' || headers['x-identity-header'] !== HEADER || !resource || asked !== engine) return;
      const { token, expires } = await tokenOf(engine, resource);
      return {
        access_token: token,
        expires_on: String(expires / 1_000),
        resource,
        token_type: 'Bearer',
        client_id: engine,
      };
    },
    storageToken: async () => (await forStorage()).token,
  };
}
