import * as z from 'zod';
import { impersonated } from '../../cloud-clients/google/impersonation.js';
import { GOOGLE_ACCOUNT, googleIdentity } from '../../engine/cloud-identity.js';
import { cachedToken } from '../../lib/cached-token.js';
import { webJson } from '../../lib/web-request.js';
import { type IdentityDocument, METADATA_ADDRESS } from '../../protocol/index.js';
import { TABLE } from '../entry/packet-filter.js';
import { askKeyService, granted } from '../prepare/key-access.js';

const ON_KEY = ['cryptoKeys.get', 'cryptoKeyVersions.useToEncrypt'].map((name) => `cloudkms.${name}`);
const issued = z.object({ access_token: z.string(), expires_in: z.number() });

/** The machine's service account may impersonate the engine's. The engine's library takes the agent for the metadata server. */
export function onGoogle(
  { project, engine }: NonNullable<IdentityDocument['google']>,
  service = `http://${METADATA_ADDRESS}`,
) {
  const own = cachedToken(async () => {
    const asked = {
      url: `${service}${GOOGLE_ACCOUNT}/token`,
      headers: { 'metadata-flavor': 'Google' },
      deadlineMs: 20_000,
    };
    const { access_token: token, expires_in } = issued.parse(await webJson(asked));
    return { token, expires: Date.now() + expires_in * 1_000 };
  });
  const forEngine = cachedToken(async () => await impersonated(engine, (await own()).token));
  return {
    ...googleIdentity(project, engine, forEngine),
    // The metadata server is also the DNS server.
    rules: [`insert rule ${TABLE} output ip daddr ${METADATA_ADDRESS} meta l4proto { tcp, udp } th dport 53 accept`],
    async mayUseKey(key: string) {
      const url = `https://cloudkms.googleapis.com/v1/${key}:testIamPermissions`;
      const answer = await askKeyService(url, (await forEngine()).token, { permissions: ON_KEY });
      return granted.parse(answer).permissions.length === ON_KEY.length;
    },
    storageToken: async () => (await own()).token,
  };
}
