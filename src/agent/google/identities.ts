import type { IncomingMessage } from 'node:http';
import * as z from 'zod';
import { impersonated } from '../../cloud-clients/google/index.js';
import { keptToken, webJson } from '../../lib/index.js';
import { CREDENTIALS_PORT, type IdentityDocument, METADATA_ADDRESS } from '../../schema/index.js';
import { TABLE } from '../entry/packet-filter.js';

const ACCOUNT = '/computeMetadata/v1/instance/service-accounts/default';

const issued = z.object({ access_token: z.string(), expires_in: z.number() });

/** The machine's service account may impersonate the engine's. The engine's library takes the agent for the metadata server. */
export function onGoogle(
  { project, engine }: NonNullable<IdentityDocument['google']>,
  service = `http://${METADATA_ADDRESS}`,
) {
  const own = keptToken(async () => {
    const asked = { url: `${service}${ACCOUNT}/token`, headers: { 'metadata-flavor': 'Google' }, deadlineMs: 20_000 };
    const { access_token: token, expires_in } = issued.parse(await webJson(asked));
    return { token, expires: Date.now() + expires_in * 1_000 };
  });
  const forEngine = keptToken(async () => await impersonated(engine, (await own()).token));
  return {
    variables: { GCE_METADATA_HOST: `127.0.0.1:${CREDENTIALS_PORT}` },
    // The metadata server is also the DNS server.
    rules: [`insert rule ${TABLE} output ip daddr ${METADATA_ADDRESS} meta l4proto { tcp, udp } th dport 53 accept`],
    async answerEngine({ url = '', headers }: IncomingMessage) {
      const { pathname } = new URL(url, service);
      if (headers['metadata-flavor'] !== 'Google') return;
      if (pathname === '/computeMetadata/v1/project/project-id') return project;
      if (pathname === `${ACCOUNT}/email`) return engine;
      if (pathname !== `${ACCOUNT}/token`) return;
      const { token, expires } = await forEngine();
      return { access_token: token, expires_in: Math.floor((expires - Date.now()) / 1_000), token_type: 'Bearer' };
    },
    storageToken: async () => (await own()).token,
  };
}
